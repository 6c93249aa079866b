package ninebark.gateway.services.iam;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.MfaDevice;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.gateway.access.identities.Ids;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.services.iam.Call.Action;

/** The actions of IAM on virtual MFA devices, which are authenticator apps. */
final class MfaActions {
  /** Name of the parameter with the ARN of a device. */
  static final String SERIAL = "SerialNumber";

  static final String NAME = "VirtualMFADeviceName";

  /** The actions that concern a user; all others concern a device. */
  static final Set<String> ON_USERS =
      Set.of("EnableMFADevice", "DeactivateMFADevice", "ListMFADevices");

  private static final int MAX_DEVICES = 8;

  private MfaActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("CreateVirtualMFADevice", MfaActions::create);
    actions.put("EnableMFADevice", MfaActions::enable);
    actions.put(
        "DeactivateMFADevice",
        call -> {
          var device = edited(call);
          if (!device.userId.equals(user(call).id)) {
            throw IamException.noSuchEntity("The device does not belong to the user.");
          }
          device.userId = "";
        });
    actions.put(
        "DeleteVirtualMFADevice",
        call -> {
          var device = edited(call);
          if (!device.userId.isEmpty()) {
            throw IamException.deleteConflict("MFA VirtualDevice in use. Must deactivate first.");
          }
          call.draft().delete(Kind.MFA, device.name);
        });
    actions.put(
        "ListMFADevices",
        call -> {
          var user = user(call);
          call.writePage(
              "MFADevices",
              ofUser(call.draft(), user),
              device -> device.name,
              (xml, device) -> {
                xml.open("member")
                    .text("UserName", user.name)
                    .text(SERIAL, device.arn(call.draft().account()));
                call.writeTime("EnableDate", device.enabled);
                xml.close("member");
              });
        });
    actions.put("ListVirtualMFADevices", MfaActions::list);
    actions.put("TagMFADevice", call -> call.addTags(edited(call).tags));
    actions.put("UntagMFADevice", call -> call.list("TagKeys").forEach(edited(call).tags::remove));
    actions.put(
        "ListMFADeviceTags",
        call -> {
          call.writeTags(edited(call).tags);
          call.response().text("IsTruncated", false);
        });
  }

  /** Returns the devices of a user. None of them must be changed. */
  static List<MfaDevice> ofUser(IdentityDraft draft, User user) {
    return draft.list(Kind.MFA).stream()
        .map(MfaDevice.class::cast)
        .filter(device -> device.userId.equals(user.id))
        .toList();
  }

  private static User user(Call call) {
    return (User) call.draft().get(Kind.USER, call.name(Kind.USER));
  }

  private static MfaDevice edited(Call call) {
    var serial = call.required(SERIAL);
    var name = serial.substring(serial.lastIndexOf('/') + 1);
    if (!call.draft().has(Kind.MFA, name)
        || !call.draft().get(Kind.MFA, name).arn(call.draft().account()).equals(serial)) {
      throw IamException.noSuchEntity(
          "VirtualMFADevice with serial number " + serial + " does not exist.");
    }
    return (MfaDevice) call.draft().edit(Kind.MFA, name);
  }

  private static void create(Call call) {
    var name = call.validName(NAME, call.required(NAME));
    if (call.draft().has(Kind.MFA, name)) {
      throw IamException.exists("MFADevice entity at the same path and name already exists.");
    }
    var seed = Ids.mfaSeed();
    var device = new MfaDevice();
    device.name = name;
    device.path = call.path("Path");
    device.id = Ids.unique(Kind.MFA);
    device.created = call.now();
    device.sealedSeed = call.secrets().seal(SecretBox.Purpose.MFA_SEED, seed);
    call.addTags(device.tags);
    call.draft().add(device);
    call.response()
        .open("VirtualMFADevice")
        .text(SERIAL, device.arn(call.draft().account()))
        // The protocol encodes binary values in Base64, also this text.
        .text(
            "Base32StringSeed",
            Base64.getEncoder().encodeToString(seed.getBytes(StandardCharsets.US_ASCII)))
        .close("VirtualMFADevice");
  }

  private static void enable(Call call) {
    var user = user(call);
    var device = edited(call);
    if (!device.userId.isEmpty()) {
      throw IamException.exists("MFA Device is already in use.");
    }
    if (ofUser(call.draft(), user).size() >= MAX_DEVICES) {
      throw IamException.limitExceeded("Cannot exceed quota for MFADevicesPerUser: " + MAX_DEVICES);
    }
    try {
      call.mfa().accept(device, call.required("AuthenticationCode1"), call.now());
      long first = device.lastStep;
      call.mfa().accept(device, call.required("AuthenticationCode2"), call.now());
      if (device.lastStep != first + 1) {
        throw new IamException(403, "AccessDenied", "The codes do not follow each other.");
      }
    } catch (IamException wrong) {
      throw new IamException(
          403, "InvalidAuthenticationCode", "Authentication code for device is not valid.");
    }
    device.userId = user.id;
    device.enabled = call.now();
  }

  private static void list(Call call) {
    var status = call.optional("AssignmentStatus").orElse("Any");
    var devices =
        call.draft().list(Kind.MFA).stream()
            .map(MfaDevice.class::cast)
            .filter(device ->
                status.equals("Any") || status.equals("Assigned") != device.userId.isEmpty())
            .toList();
    call.writePage(
        "VirtualMFADevices",
        devices,
        device -> device.name,
        (xml, device) -> {
          xml.open("member").text(SERIAL, device.arn(call.draft().account()));
          if (!device.userId.isEmpty()) {
            call.writeTime("EnableDate", device.enabled);
            call.draft().list(Kind.USER).stream()
                .filter(user -> user.id.equals(device.userId))
                .forEach(user -> IdentityActions.write(call, "User", (User) user));
          }
          xml.close("member");
        });
  }
}

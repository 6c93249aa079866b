package ninebark.storagenode.file;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import ninebark.storagenode.text.Texts;

/**
 * The physical drives below a file system. Folders of one machine fail together if their hardware
 * has a name in common.
 *
 * <p>It is stored as text in {@link Drive#serial}, so that every release can read a cluster map
 * with it, and a bare serial number of an older release is valid too:
 *
 * <pre>
 * NAME[ + NAME]...[; assumed | ; declared | ; misdeclared][; mirror]
 * </pre>
 *
 * @param names serial numbers, or else names with a prefix, such as {@code device:sda}
 * @param isMirror true if the owner has declared that it survives the failure of one of its drives
 */
public record Hardware(List<String> names, Basis basis, boolean isMirror) {
  /** The source of the names, the most reliable first. */
  public enum Basis {
    DETECTED,
    DECLARED,
    /** The system does not show what lies below, as with a virtual disk. */
    ASSUMED,
    /** The owner's declaration is invalid, and was ignored. */
    MISDECLARED;

    private String suffix() {
      return this == DETECTED ? "" : "; " + Texts.lowerCase(name());
    }
  }

  /** The file in which an owner declares the hardware of its folder and of the folders below. */
  public static final String DECLARATION = ".ninebark-drive";

  private static final String MIRROR = "; mirror";
  private static final Pattern PLUS = Pattern.compile(" \\+ ");

  public Hardware {
    names = List.copyOf(new TreeSet<>(names));
  }

  static Hardware of(String name, Basis basis) {
    return new Hardware(List.of(name.replace(';', '_')), basis, false);
  }

  /** Returns the hardware of a drive, which has no names if nothing is known about the drive. */
  public static Hardware of(Drive drive) {
    var text = drive.serial();
    if (text.isEmpty()) {
      return drive.device().isEmpty()
          ? new Hardware(List.of(), Basis.ASSUMED, false)
          : of("device:" + drive.device(), Basis.ASSUMED);
    }
    var basis = Basis.DETECTED;
    for (var other : Basis.values()) {
      basis = text.contains(other.suffix()) ? other : basis;
    }
    return new Hardware(
        List.of(PLUS.split(text.split(";", 2)[0], -1)), basis, text.endsWith(MIRROR));
  }

  String format() {
    return String.join(" + ", names) + basis.suffix() + (isMirror ? MIRROR : "");
  }

  /** Returns the hardware of something that needs both. */
  public Hardware and(Hardware other) {
    return new Hardware(
        Stream.concat(names.stream(), other.names.stream()).toList(),
        Collections.max(List.of(basis, other.basis)),
        isMirror && other.isMirror);
  }

  /** Applies a declaration, whose lines are {@code name NAME}, {@code mirror}, or comments. */
  Hardware declared(List<String> lines) {
    var declared = new ArrayList<String>();
    boolean mirror = false;
    for (var line : lines.stream().map(String::strip).toList()) {
      if (Pattern.matches("name +[\\w.-]{1,64}", line)) {
        declared.add(Pattern.compile(" +").matcher(line).replaceFirst(":"));
      } else if (line.equals("mirror")) {
        mirror = true;
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        return misdeclared();
      }
    }
    // A degraded RAID 1 looks like this.
    if (mirror && declared.isEmpty() && basis == Basis.DETECTED && names.size() == 1) {
      return misdeclared();
    }
    // A named volume still fails with any of its drives.
    while (!declared.isEmpty() && declared.size() < names.size()) {
      declared.add(declared.getFirst() + "/" + (declared.size() + 1));
    }
    return declared.isEmpty()
        ? new Hardware(names, basis, mirror)
        : new Hardware(declared, Basis.DECLARED, mirror);
  }

  Hardware misdeclared() {
    return new Hardware(names, Basis.MISDECLARED, false);
  }

  /** Returns the names that an operator finds on the labels of drives. */
  public List<String> serialNumbers() {
    return names.stream().filter(name -> !name.contains(":")).toList();
  }
}

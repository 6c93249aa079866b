package ninebark.deploy.durability;

import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeMap;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.FailureDomains.PhysicalDrive;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.units.Amounts;

/** Describes the drives that the nines count, with all that was assumed or declared about them. */
final class DriveNotes {
  private static final String HELP = " (see deploy/docs/operations/DRIVES.md)";

  private DriveNotes() {}

  /** Returns one line with the numbers, and one for each kind of assumption. */
  static String of(FailureDomains tree) {
    var byNote = new TreeMap<String, List<PhysicalDrive>>();
    for (var drive : tree.drives()) {
      notes(drive.hardware())
          .forEach(note -> byNote.computeIfAbsent(note, _ -> new ArrayList<>()).add(drive));
    }
    var lines =
        new StringJoiner("\n")
            .add(
                Amounts.count(tree.folders().size(), "disk")
                    + " on "
                    + Amounts.count(tree.drives().size(), "physical drive"));
    byNote.forEach((note, drives) -> lines.add(note.formatted(names(drives))));
    return lines.toString();
  }

  private static List<String> notes(Hardware hardware) {
    var notes = new ArrayList<String>();
    switch (hardware.basis()) {
      case DETECTED -> {}
      case DECLARED -> notes.add("named by the owner: %s");
      case ASSUMED ->
          notes.add("assumed to be a drive of its own, because the hardware is hidden: %s" + HELP);
      case MISDECLARED ->
          notes.add("its file " + Hardware.DECLARATION + " is invalid and was ignored: %s" + HELP);
    }
    if (hardware.isMirror()) {
      notes.add("declared to be a mirror, whose health is not checked: %s");
    } else if (hardware.names().size() > 1) {
      notes.add("assumed to fail with any of the drives that it spans: %s" + HELP);
    }
    return notes;
  }

  private static String names(List<PhysicalDrive> drives) {
    var first = drives.getFirst();
    var place = first.folders().getFirst().drive();
    var name = place.device().startsWith("/") ? place.device() : place.folder();
    return (name.isEmpty()
            ? first.name()
            : name + (first.machine().isEmpty() ? "" : " of " + first.machine()))
        + (drives.size() == 1 ? "" : " and " + (drives.size() - 1) + " more");
  }
}

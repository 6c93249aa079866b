package ninebark.deploy.owner;

import java.nio.file.Files;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.status.Finding;

/**
 * Follows the remedies that {@code status} prints. For any other text the owner waits, so a finding
 * whose advice is unknown or useless stays, and fails the history.
 */
record Advice(Rack rack, Changes changes, Contents contents) {

  private interface Action {
    void run(MatchResult words) throws Exception;
  }

  private static void on(Finding finding, String pattern, Action action) throws Exception {
    var words = Pattern.compile(pattern).matcher(finding.remedy());
    if (words.find()) {
      action.run(words);
    }
  }

  /**
   * A busy machine can make a drive or a machine look faulty, so the owner replaces only dead ones.
   */
  void followWarning(Finding finding, Status status) throws Exception {
    on(
        finding,
        "'ninebark disk (replace|remove) ([^ ']+)'",
        words -> {
          if (words.group(1).equals("remove") && deadDrives(words.group(2), status).isEmpty()) {
            // This drive was lost with its machine.
            rack.attempt("/disks/remove", "disk=" + words.group(2));
          }
          for (var dead : deadDrives(words.group(2), status)) {
            if (words.group(1).equals("replace")) {
              changes.replace(dead);
            } else {
              changes.remove(dead);
            }
          }
        });
    on(
        finding,
        "'ninebark node invite --replace (m\\d+)'",
        words -> {
          changes.replaceIfLost(words.group(1));
        });
    on(
        finding,
        "^add a disk or a node in (\\S+)",
        words -> {
          if (status.disks().size() == rack.volumesWithShards().size()) {
            changes.addDrive(
                status.machinesIn(words.group(1)).stream()
                    .flatMap(name -> rack.named(name).stream())
                    .findFirst()
                    .orElseThrow());
          }
        });
    on(
        finding,
        "'ninebark disk clear ([^ ']+)'",
        words -> rack.attempt("/disks/clear", "disk=" + words.group(1)));
    on(finding, "delete objects", _ -> contents.makeRoom(rack.gateway(), 0));
    on(
        finding,
        "correct the clock",
        _ -> rack.computers.forEach(one -> one.clockError = Duration.ZERO));
    on(finding, "ninebark recover resume", _ -> rack.attempt("/recovery/resume", ""));
    on(finding, "keys root backup", _ -> copyRootKey());
  }

  private List<Volume> deadDrives(String name, Status status) {
    return status.disks().stream()
        .filter(disk ->
            disk.id().startsWith(name)
                || disk.folder().toString().equals(name.replaceFirst("^[^/]*:", "")))
        .flatMap(disk -> rack.volumesWithShards().stream().filter(disk::isOn))
        .filter(drive -> !rack.works(drive))
        .toList();
  }

  private void copyRootKey() throws Exception {
    Files.deleteIfExists(rack.keyCopy());
    new StoreParts(rack.gateway().store()).rootKey().backUp(rack.keyCopy());
  }

  /**
   * Follows the notes on the root key, on other codes, on unusable space and on the nines, each of
   * which must go away.
   */
  void followNotes() throws Exception {
    for (var subject :
        List.of(
            "no copy of the root key",
            "all data is on one drive",
            "than the present code",
            "cannot be used",
            "below the goal")) {
      var note =
          rack.status().findings().stream().filter(one -> one.what().contains(subject)).findFirst();
      // Further machines are the business of the script.
      if (note.isPresent() && !note.get().remedy().contains("on three machines")) {
        Journal.note("follows " + note.get());
        followNote(note.get());
        // One purchase need not make all space usable, but it must change the amount.
        var gone = subject.equals("cannot be used") ? note.get().what() : subject;
        History.await(rack, "drops " + note.get(), status -> !status.says(gone));
      }
    }
  }

  private void followNote(Finding note) throws Exception {
    int largest = rack.volumesWithShards().stream().mapToInt(Volume::mebibytes).max().orElseThrow();
    on(note, "keys root backup", _ -> copyRootKey());
    on(
        note,
        "^'ninebark disk codes'",
        _ -> rack.insist("/codes/change", "accept-less-protection=true"));
    on(note, "disk rebalance start", _ -> rack.insist("/rebalance/start", ""));
    on(note, "^add drives \\(", _ -> changes.addDrive(rack.computers.getFirst()));
    on(
        note,
        "add a drive of (\\d+)\\S* MiB(?: to (\\w+))?",
        words ->
            rack.buyDrive(
                rack.named(words.group(2)).orElse(rack.computers.getFirst()),
                Integer.parseInt(words.group(1))));
    on(
        note,
        "add drives to each of the smallest",
        _ -> {
          var bySize =
              rack.computers.stream()
                  .sorted(
                      Comparator.comparingInt(
                          one -> one.drives.stream().mapToInt(Volume::mebibytes).sum()))
                  .toList();
          for (var computer : bySize.subList(0, bySize.size() - 1)) {
            rack.buyDrive(computer, largest);
          }
        });
    on(
        note,
        "add (\\d+) drive",
        words -> {
          for (int left = Integer.parseInt(words.group(1)); left > 0; left--) {
            rack.buyDrive(
                Collections.min(rack.computers, Comparator.comparingInt(one -> one.drives.size())),
                largest);
          }
        });
    on(
        note,
        "scheme of the class to (\\S+\\))",
        words ->
            configure(
                "classes",
                NinebarkConfig.DEFAULT.classes().keySet().stream()
                    .map(name -> "%s: {scheme: '%s'}".formatted(name, words.group(1)))
                    .collect(Collectors.joining(", "))));
    on(
        note,
        "within ([^,]+), and set durability",
        words -> configure("durability", "replacement-time: " + words.group(1)));
    on(note, "add |set ", _ -> rack.restart(rack.computers));
  }

  private void configure(String section, String keys) {
    rack.computers.forEach(one -> one.settings.put(section, "{" + keys + "}"));
  }
}

package ninebark.deploy.admin.sizing;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.minio.MinioVariables;
import ninebark.deploy.sizing.Installation;
import ninebark.deploy.sizing.ParityTable;
import ninebark.deploy.sizing.Plan;
import ninebark.deploy.sizing.PlanText;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ninebark plan}: calculates an installation before its drives are bought. */
@Command(
    name = "plan",
    description = {
      "Calculate the codes, space, memory, background work and durability of a planned store.",
      "With only the drives, it compares the space and the durability of each parity. With any option about objects or load, it checks one choice in detail.",
      "Needs no server. The times are estimates from counted requests and a model of the drives, for"
          + " objects of equal size and a store that has reached its steady state."
    },
    footer = {
      "",
      "Examples:",
      "  ninebark plan --drives 6 --drive-size 8TB",
      "  ninebark plan --drives 8 --drive-size 20TB --objects 200M --uploads-per-day 100GB",
      "  ninebark plan --nodes 9 --azs 3 --drives 12 --drive-size 20TB --network 25 \\",
      "      --objects 2G --uploads-per-day 2TB",
      "",
      "Exit codes: 0 everything fits, 1 there are warnings or no code is possible, 2 invalid command",
      "line."
    })
public final class PlanCommand implements Callable<Integer> {
  /** No larger cluster map was tested. */
  private static final int MAX_DRIVES = 10_000;

  private static final long USUAL_OBJECT_BYTES = 1_000_000;
  private static final long USUAL_DAILY_BYTES_PER_DRIVE = 1_000_000_000;

  @Spec private CommandSpec spec;

  @Option(
      names = "--drives",
      paramLabel = "COUNT",
      required = true,
      description = "Drives for data in each machine.")
  private int drives;

  @Option(
      names = "--drive-size",
      paramLabel = "BYTES",
      required = true,
      converter = ByteSizeConverter.class,
      split = ",",
      description =
          "Size of each drive, such as 20TB. If they differ, list the drives of one machine, or those of all machines in turn, such as 4TB,8TB,20TB.")
  private List<ByteSize> driveSizes;

  @Option(names = "--drive-type", paramLabel = "TYPE", description = "hdd or flash. Default: hdd.")
  private DeviceClass deviceClass = DeviceClass.HDD;

  @Mixin private ParityOption parity = new ParityOption();

  @Option(
      names = "--nodes",
      paramLabel = "COUNT",
      description = "Machines with drives. Default: a single server.")
  private int nodes = 1;

  @Option(
      names = "--azs",
      paramLabel = "COUNT",
      description = "Availability zones of the machines. Default: each machine is one.")
  private Optional<Integer> azs = Optional.empty();

  @Option(
      names = "--network",
      paramLabel = "GBIT",
      description = "Link of each machine, in Gbit/s. Default: 10.")
  private double network = 10;

  @Option(
      names = "--az-network",
      paramLabel = "GBIT",
      description = "Link of each AZ to all others, in Gbit/s. Default: no limit.")
  private Optional<Double> azNetwork = Optional.empty();

  @Option(
      names = "--objects",
      paramLabel = "COUNT",
      converter = CountConverter.class,
      description =
          "Number of objects, with their old versions, such as 500k, 200M or 2G. Default: objects of about 1 MB.")
  private Optional<Long> objects = Optional.empty();

  @Option(
      names = "--data",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description = "Size of all objects. Default: all of the usable space.")
  private Optional<ByteSize> data = Optional.empty();

  @Option(
      names = "--uploads-per-day",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description = "Size of the uploads of a day, such as 100GB. Default: 1 GB for each drive.")
  private Optional<ByteSize> uploads = Optional.empty();

  @Option(
      names = "--upload-size",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description = "Size of each uploaded object. Default: the mean size of the stored objects.")
  private Optional<ByteSize> uploadSize = Optional.empty();

  @Option(
      names = "--downloads-per-day",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description = "Size of the downloads that no cache serves. Default: five times the uploads.")
  private Optional<ByteSize> downloads = Optional.empty();

  @Option(
      names = "--deletions-per-day",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description =
          "Size of the objects that are deleted or overwritten in no particular order. Leave out those"
              + " that expire by age, because they leave no holes. Default: the same as the uploads.")
  private Optional<ByteSize> deletions = Optional.empty();

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Configuration with other intervals, rates, codes or goals than the defaults.")
  private Optional<Path> config = Optional.empty();

  /** Reads a number with an optional suffix for thousands, millions or billions. */
  static final class CountConverter implements CommandLine.ITypeConverter<Long> {
    private static final Pattern FORM =
        Pattern.compile("(\\d{1,9}(?:\\.\\d{1,3})?|\\d{1,15}(?=$))([kmg]?)");

    @Override
    public Long convert(String text) {
      var form = FORM.matcher(text.toLowerCase(Locale.ROOT));
      if (!form.matches()) {
        throw new CommandLine.TypeConversionException(
            "found '" + text + "', expected a number such as 5000, 500k, 200M or 2G");
      }
      int thousands = form.group(2).isEmpty() ? 0 : 1 + "kmg".indexOf(form.group(2));
      return Math.round(Double.parseDouble(form.group(1)) * Math.pow(1000, thousands));
    }
  }

  @Override
  public Integer call() throws IOException, ConfigException {
    var settings = config.isPresent() ? ConfigFile.read(config.get()) : NinebarkConfig.DEFAULT;
    var store = installation();
    var sizes =
        IntStream.range(0, store.driveCount())
            .mapToObj(drive -> driveSizes.get(drive % driveSizes.size()).bytes())
            .toList();
    var plan =
        new Plan(
            store, sizes, parity.applyTo(MinioVariables.withParities(settings, System.getenv())));
    var out = spec.commandLine().getOut();
    if (Stream.of(objects, data, uploads, uploadSize, downloads, deletions)
        .allMatch(Optional::isEmpty)) {
      out.append(new ParityTable(plan).text()).flush();
      return CommandLine.ExitCode.OK;
    }
    var text = new PlanText(plan);
    out.print(text.text());
    out.flush();
    return text.warnings().isEmpty() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
  }

  private Installation installation() {
    int azCount = azs.orElse(nodes);
    require(drives >= 1 && nodes >= 1, "--drives and --nodes: expected 1 or more");
    require(
        drives > 1 || nodes > 1,
        "--drives: found 1, expected 2 or more, because no code survives the loss of the only drive");
    require(
        (long) drives * nodes <= MAX_DRIVES,
        "found %d drives in all, expected at most %d; a larger store needs several clusters"
            .formatted((long) drives * nodes, MAX_DRIVES));
    require(
        azCount >= 1 && azCount <= nodes,
        "--azs: found %d, expected 1 to %d, the number of --nodes".formatted(azCount, nodes));
    require(
        List.of(1, drives, drives * nodes).contains(driveSizes.size()),
        "--drive-size: found %d sizes, expected one, or one for each drive"
            .formatted(driveSizes.size()));
    var driveSize = Collections.min(driveSizes, Comparator.comparingLong(ByteSize::bytes));
    require(
        driveSize.bytes() >= 1e9,
        "--drive-size: found %d bytes, expected a size with its unit, such as 20TB"
            .formatted(driveSize.bytes()));
    require(network > 0 && Double.isFinite(network), "--network: expected more than 0 Gbit/s");
    require(azNetwork.orElse(1.0) > 0, "--az-network: expected more than 0 Gbit/s");
    require(
        uploadSize.filter(size -> size.bytes() <= ShortBody.MAX_BYTES).isEmpty(),
        "--upload-size: expected more than 16 KiB, because smaller objects begin in the index");
    // Parity and reserves take about half of the drives.
    double roughBytes =
        data.map(size -> (double) size.bytes())
            .orElse(0.5 * drives * nodes * (double) driveSize.bytes());
    long objectCount = objects.orElse((long) Math.ceil(roughBytes / USUAL_OBJECT_BYTES));
    long uploadBytes =
        uploads.map(ByteSize::bytes).orElse(USUAL_DAILY_BYTES_PER_DRIVE * drives * nodes);
    require(objectCount >= 1, "--objects: expected 1 or more");
    require(
        data.filter(size -> size.bytes() < objectCount).isEmpty(),
        "--data: found fewer bytes than objects, expected a size with its unit, such as 50TB");
    uploads.ifPresent(size -> requireUnit("--uploads-per-day", size));
    downloads.ifPresent(size -> requireUnit("--downloads-per-day", size));
    deletions.ifPresent(size -> requireUnit("--deletions-per-day", size));
    return new Installation(
        nodes,
        azCount,
        drives,
        driveSize.bytes(),
        deviceClass,
        network * 1e9,
        azNetwork.orElse(Double.POSITIVE_INFINITY) * 1e9,
        objectCount,
        data.map(size -> OptionalLong.of(size.bytes())).orElseGet(OptionalLong::empty),
        uploadBytes,
        downloads.map(ByteSize::bytes).orElse((long) (5.0 * (double) uploadBytes)),
        deletions.map(ByteSize::bytes).orElse(uploadBytes),
        uploadSize.map(size -> OptionalLong.of(size.bytes())).orElseGet(OptionalLong::empty));
  }

  /** Refuses a daily amount so small that its unit was probably forgotten. */
  private void requireUnit(String option, ByteSize size) {
    require(
        size.bytes() == 0 || size.bytes() >= 100_000,
        "%s: found %d bytes, expected 0 or a size with its unit, such as 100GB"
            .formatted(option, size.bytes()));
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), otherwise);
    }
  }
}

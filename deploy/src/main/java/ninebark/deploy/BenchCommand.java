package ninebark.deploy;

import ninebark.bench.Bench;
import ninebark.deploy.admin.cluster.BenchStoresCommand;
import picocli.CommandLine.Command;

/** {@code ninebark bench}, with the benchmark that starts stores. */
@Command(name = "bench", subcommands = BenchStoresCommand.class)
final class BenchCommand extends Bench {}

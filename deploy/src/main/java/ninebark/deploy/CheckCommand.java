package ninebark.deploy;

import ninebark.deploy.admin.audit.AuditCommand;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.user.PolicyCommand;
import ninebark.deploy.admin.user.ProxyCommand;
import picocli.CommandLine.Command;

/** {@code ninebark check}: the checks of things outside the stored data. */
@Command(
    name = "check",
    description = "Check a proxy, a policy document or the audit log.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {ProxyCommand.class, PolicyCommand.class, AuditCommand.class})
final class CheckCommand extends CommandGroup {}

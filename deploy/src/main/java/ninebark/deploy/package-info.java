/**
 * The executable, which assembles the lower modules into a server and gives it a command line.
 *
 * <p>{@link Main} lists all commands. Most of them lie in {@code admin}, and only send requests to
 * a running server. This package has the commands that start a server or work on its data folder,
 * such as {@link ServerCommand} and {@link RecoverCommand}, and some that draw on several packages
 * of {@code admin}. Below it, {@code process} builds, starts and stops the parts of a running
 * server, and {@code admin} has a package for each subject of administration. Everything else is in
 * the modules that it uses.
 *
 * <p>To follow a start, read {@link ServerCommand} and then {@link ninebark.deploy.process.Store}.
 */
package ninebark.deploy;

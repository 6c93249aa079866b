/**
 * The administration of a store, with a package for each subject. This is the place to change what
 * an operator types or reads.
 *
 * <p>Most packages have three parts. A <i>command</i> runs in the operator's process, and sends a
 * signed request with {@code client}. The <i>endpoints</i> answer it in the server, by calling the
 * lower module that does the work. Their response is a <i>view</i>, a record that the command
 * prints as text or as JSON, and that the console can read too. {@code upgrade} is a small example.
 * The listener and its rights are in {@code gateway.services.admin}.
 *
 * <p>Subjects with logic of their own are modules below this one: {@code status}, {@code alerts},
 * {@code durability}, {@code sizing} and {@code membership}. {@code cluster} starts only test
 * clusters, and {@code node} administers real ones.
 */
package ninebark.deploy.admin;

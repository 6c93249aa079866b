/**
 * {@code ninebark lab}: a small store that students break. The server is an ordinary one and has no
 * means to damage itself; these commands change its files, and watch it through its admin
 * endpoints.
 *
 * <p>Start at {@link ninebark.deploy.admin.lab.LabCommand}.
 */
package ninebark.deploy.admin.lab;

/**
 * The command {@code ninebark explain}, which answers questions about one object, one access or one
 * request, whereas {@code status} describes the whole store.
 *
 * <p>{@link ObjectExplainer} reads an object's entry in the index and asks the disks for its
 * shards, to show where they lie and which failures would make it unreadable. {@link
 * AccessEndpoints} has the gateway decide an access or try a login, by the same rules as for a real
 * request. {@link RequestEndpoints} says why a recent request was refused or slow, from what this
 * gateway has recorded in memory.
 *
 * <p>Start at {@link ExplainCommand}.
 */
package ninebark.deploy.admin.explain;

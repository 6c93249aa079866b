/**
 * Creates the buckets, users and policies that the configuration declares, so that a container or a
 * CI job needs no set-up script. The package knows no requests, and works on the index and the
 * identities directly.
 *
 * <p>{@link DeclareConfig} validates the declarations when the configuration is read. Each start
 * then applies them with {@link DeclaredBuckets} and {@link DeclaredIdentities}. Every step is
 * idempotent, so several gateways may start at once, and the next start completes an interrupted
 * one. Start at {@link DeclareConfig}.
 */
package ninebark.gateway.services.declare;

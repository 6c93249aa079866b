/**
 * The sender of a request, as a signature identifies it and as policies see it.
 *
 * <p>A {@link Principal} is anonymous, a service of the store, or the holder of an access key. The
 * {@link KeyHolder} carries its own permissions and the {@link AccountControls} that limit its
 * account, so a decision needs no further look-up of identities. These values have a package of
 * their own because signatures, identities and the authorizer all share them.
 */
package ninebark.gateway.access.principal;

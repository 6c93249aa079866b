/**
 * Access to a folder in any S3 store, which is not trusted. It knows no format. Start at {@link
 * ninebark.gateway.remote.provider.Provider}.
 */
package ninebark.gateway.remote.provider;

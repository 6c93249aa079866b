/**
 * Secrets in files: access keys of the store and of the command line, the root key, and the token
 * for metrics.
 */
package ninebark.deploy.setup.credentials;

/** Tests of users, keys, encryption and the audit log. */
package ninebark.deploy.security;

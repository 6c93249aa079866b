/** Tests that this build reads what earlier releases have written. */
package ninebark.deploy.releases;

/** Tests of the web console in a real browser. */
package ninebark.deploy.console;

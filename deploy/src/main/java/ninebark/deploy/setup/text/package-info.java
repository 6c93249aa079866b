/** Formats tables and quantities that commands print. Knows no command. */
package ninebark.deploy.setup.text;

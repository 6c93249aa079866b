/** The command {@code bucket rewind}, which restores objects from their earlier versions. */
package ninebark.deploy.admin.rewind;

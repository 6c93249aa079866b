/** Tests of drives that are planned, added, filled, replaced and removed. */
package ninebark.deploy.drives;

/** Tests of the launchers, the packaged files and the chart. */
package ninebark.deploy.packaging;

/** The admin endpoints and the command about scrubbing, repair and the consistency check. */
package ninebark.deploy.admin.scrub;

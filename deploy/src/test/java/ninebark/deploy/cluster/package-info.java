/** Tests of several machines that join, leave and fail. */
package ninebark.deploy.cluster;

/** The lease that elects the process which does the background work of a cluster. */
package ninebark.metadata.lease;

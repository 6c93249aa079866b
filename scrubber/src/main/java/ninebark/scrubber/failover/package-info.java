/**
 * Reacts to offline disks: assigns handoff disks, and marks disks as failed after their grace time.
 */
package ninebark.scrubber.failover;

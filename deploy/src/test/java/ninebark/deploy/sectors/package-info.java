/**
 * Tests real servers on block devices whose faults stay, as those of real drives do. {@code
 * BadSectorIT} is the place to begin.
 */
package ninebark.deploy.sectors;

/**
 * The command {@code ninebark disk scrub}, which starts, pauses and shows scrubbing. {@link
 * ScrubEndpoints} returns the state of scrubbing, repair and the consistency check as a {@link
 * ScrubView}, and {@link ScrubReport} formats it for people. The work itself is done in the module
 * {@code scrubber}.
 */
package ninebark.deploy.admin.scrub;

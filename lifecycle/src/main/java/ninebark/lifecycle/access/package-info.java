/**
 * Records when versions of the storage class INTELLIGENT_TIERING are read. A write to the index for
 * each read would be too expensive, so {@link ninebark.lifecycle.access.AccessRecorder} collects
 * the reads in memory and submits them about once an hour. From that history, {@code
 * TieringEvaluator} in {@code metadata.lifecycle} decides when a version changes its tier, and
 * {@code lifecycle.rules} moves it.
 */
package ninebark.lifecycle.access;

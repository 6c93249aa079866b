/**
 * The state of the store: collected from all its parts, evaluated by pure functions, and served to
 * people, scripts and metrics. Changes nothing. Start with {@link
 * ninebark.deploy.admin.status.StatusEvaluation}.
 *
 * <p>{@code Findings} and {@code NodeFindings} decide when {@code ninebark status} warns, for
 * example when a disk counts as almost full, and {@code FindingText} has the words and the advice.
 * {@code StatusCollector} gathers the facts, {@code GroupTolerance} and {@code DataFolderTolerance}
 * say what may fail, {@code UsableSpace} estimates the free space, {@code SpaceBreakdown} divides
 * the used space, and {@code StatusReport} prints the result. {@code Growth} has the period over
 * which growth is measured, {@code UnusableSpace} the share that is worth a note, and {@code
 * StatusCommand} the exit codes.
 */
package ninebark.deploy.admin.status;

/**
 * The directory in which an index replica keeps its files. Start at {@link
 * ninebark.metadata.folder.IndexFolder}, which documents the layout, locks the directory against
 * other processes, and checks that it belongs to the expected replica. Small files of state, such
 * as that identity, are written as {@code ChecksummedText}, so that a crash cannot tear them and
 * damage is noticed. {@code RestoredIndex} builds a new directory around a copy of the rows, for a
 * replica that is restored.
 */
package ninebark.metadata.folder;

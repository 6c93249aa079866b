/**
 * Serializes Java records in a binary format that is derived from their declared types. The index
 * uses it for commands, replies, queries and many rows, and the nodes for their messages, so none
 * of these needs a hand-written codec.
 *
 * <p>Start at {@link ninebark.storagenode.record.RecordCodec}, which documents the bytes. {@code
 * ValueCodecs} inspects each type once, and composes its codec from those of its fields and cases.
 *
 * <p>The declaration of a record is therefore a stored format: the order of its fields, and the
 * names of enum constants and of sealed cases, must not change. A type grows only by new cases, new
 * constants and new fields at the end. {@code Since} marks each addition with its feature level,
 * from which a writer learns whether the previous release could still read a value.
 */
package ninebark.storagenode.record;

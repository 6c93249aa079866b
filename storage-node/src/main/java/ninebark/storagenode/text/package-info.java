/**
 * Checks and changes untrusted text in linear time. Java's regular expressions backtrack, so a
 * crafted input could occupy a processor for a very long time. The store uses RE2/J instead, and
 * the plain loops of {@link ninebark.storagenode.text.Texts} where that engine would be too slow.
 *
 * <p>Our own messages are not parsed at all: a {@link ninebark.storagenode.text.Phrase} carries the
 * facts beside the words.
 */
package ninebark.storagenode.text;

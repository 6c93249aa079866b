/**
 * Reads and writes the XML documents of S3.
 *
 * <p>Documents come from clients, so reading is strict and has two steps. {@link XmlReader} parses
 * a document of limited size and depth into a tree of {@link XmlElement} values, and allows neither
 * document types nor custom entities. An {@link XmlShape} then checks the tree against a schema, so
 * that an unknown element is refused and not silently ignored. Responses need no tree, and are
 * written directly with {@link XmlWriter}.
 */
package ninebark.gateway.http.xml;

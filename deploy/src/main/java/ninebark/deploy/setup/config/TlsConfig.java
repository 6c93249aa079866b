package ninebark.deploy.setup.config;

import java.nio.file.Path;

/**
 * Files of {@code ninebark cert}, read again when they change. The authority's file has two
 * certificates while it is being replaced.
 */
public record TlsConfig(Path authority, Path certificate, Path key) {}

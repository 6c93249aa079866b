package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import org.junit.jupiter.api.Test;

/** Builds the site of the documents, which fails if a link or an anchor is broken. */
class DocumentSiteIT {
  private static final Path SITE = Path.of("../target/site");

  @Test
  void the_site_has_no_broken_link_and_contains_the_lab_and_the_codec_report() throws Exception {
    // The first './ninebark site' installs the generator, and writes this file last.
    ClientTools.require("site", Files.exists(Path.of("target/site-tools/requirements.txt")));

    Program.run(new ProcessBuilder("../ninebark", "site"), Duration.ofMinutes(5));

    assertThat(SITE.resolve("deploy/lab/durability.html"))
        .hasSameBinaryContentAs(Path.of("lab/durability.html"));
    assertThat(SITE.resolve("deploy/docs/reference/codecs.html")).content().contains("RS(6,2)");
    assertThat(SITE.resolve("search.json")).content().contains("Run a server");
  }
}

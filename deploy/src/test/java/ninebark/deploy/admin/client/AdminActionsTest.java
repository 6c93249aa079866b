package ninebark.deploy.admin.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Pattern;
import ninebark.gateway.services.admin.AdminAction;
import org.junit.jupiter.api.Test;

class AdminActionsTest {
  @Test
  void the_page_on_users_lists_all_actions() throws Exception {
    var listed = Pattern.compile("^\\| `(ninebark:\\w+)` \\|", Pattern.MULTILINE);
    assertThat(
            listed
                .matcher(Files.readString(Path.of("docs/guides/USERS.md")))
                .results()
                .map(m -> m.group(1)))
        .containsExactlyElementsOf(
            Arrays.stream(AdminAction.values()).map(AdminAction::iamName).toList());
  }
}

package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import ninebark.metadata.AccessAttributes;
import ninebark.metadata.Command;
import ninebark.metadata.Grant;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.Test;

class AccessAttributesTest {
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final List<Tag> TAGS = List.of(new Tag("editor", "eve"));
  private static final List<Grant> GRANTS = List.of(new Grant("eve", Grant.Permission.READ));

  private final OneBucket bucket = new OneBucket(Versioning.OFF);

  private Reply setTags(AccessAttributes expected) {
    return bucket.submit(
        new Command.SetTags(ID, KEY, VersionSelector.CURRENT, TAGS, Optional.of(expected)));
  }

  private Reply setGrants(AccessAttributes expected) {
    return bucket.submit(
        new Command.SetGrants(
            ID, KEY, VersionSelector.CURRENT, GRANTS, Precondition.NONE, Optional.of(expected)));
  }

  @Test
  void tags_and_grants_change_only_if_both_are_still_those_that_have_allowed_it() {
    bucket.put("key", bucket.stripe(10));
    var refused = new Reply.ChangeVersion.PreconditionFailed(AccessAttributes.CONDITION);

    for (var revoked :
        List.of(new AccessAttributes(TAGS, List.of()), new AccessAttributes(List.of(), GRANTS))) {
      assertThat(List.of(setTags(revoked), setGrants(revoked))).containsOnly(refused);
    }
    assertThat(bucket.info("key").tags()).isEmpty();
    assertThat(bucket.info("key").grants()).isEmpty();

    setTags(new AccessAttributes(List.of(), List.of()));
    setGrants(new AccessAttributes(TAGS, List.of()));
    assertThat(bucket.info("key").tags()).isEqualTo(TAGS);
    assertThat(bucket.info("key").grants()).isEqualTo(GRANTS);
  }
}

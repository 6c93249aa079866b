package ninebark.deploy.setup.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.storagenode.Compression;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.planner.StorageClassConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class ConfigFileTest {
  @Test
  void the_printed_files_contain_the_defaults() throws Exception {
    assertThat(ConfigFile.parse(ConfigFile.reference(), "all")).isEqualTo(NinebarkConfig.DEFAULT);
    assertThat(ConfigFile.parse(ConfigFile.essentials(), "short"))
        .isEqualTo(NinebarkConfig.DEFAULT);
  }

  @Test
  void buffers_shrink_together_if_the_memory_is_too_small_for_them() {
    var all = NinebarkConfig.DEFAULT;
    assertThat(AvailableMemory.fit(all, 256 << 20)).isEqualTo(all);

    var less = AvailableMemory.fit(all, 128 << 20);
    assertThat(less.stripes().writeMemoryBytes() + less.stripes().readMemoryBytes() * 5 / 4)
        .isBetween(80L << 20, 88L << 20);
    assertThat(less.metadataCacheBytes().orElseThrow()).isBetween(40L << 20, 50L << 20);
    assertThat(AvailableMemory.fit(all, 1).stripes().writeMemoryBytes()).isEqualTo(8 << 20);
  }

  @Test
  void packs_of_uploads_get_only_memory_that_the_other_buffers_leave() throws Exception {
    var unset = NinebarkConfig.DEFAULT;
    assertThat(AvailableMemory.packMemoryBytes(AvailableMemory.fit(unset, 128 << 20), 128 << 20))
        .isZero();
    assertThat(AvailableMemory.packMemoryBytes(unset, 256 << 20)).isEqualTo(48 << 20);
    assertThat(AvailableMemory.packMemoryBytes(unset, 8L << 30)).isEqualTo(1 << 30);
    var set = ConfigFile.parse("stripes: {pack-memory-bytes: 2 GiB}", "set");
    assertThat(AvailableMemory.packMemoryBytes(set, 8L << 30)).isEqualTo(2L << 30);
    assertThat(AvailableMemory.packMemoryBytes(set, 256 << 20)).isEqualTo(96 << 20);
  }

  @Test
  void the_cache_of_the_index_follows_the_memory_unless_it_is_configured() throws Exception {
    var unset = NinebarkConfig.DEFAULT;
    assertThat(AvailableMemory.metadataCacheBytes(unset, 160 << 20)).isEqualTo(64 << 20);
    assertThat(AvailableMemory.metadataCacheBytes(unset, 4L << 30)).isEqualTo(1 << 30);
    var set = ConfigFile.parse("metadata-cache-bytes: 16 MiB", "set");
    assertThat(AvailableMemory.metadataCacheBytes(set, 4L << 30)).isEqualTo(16 << 20);
  }

  @Test
  void the_printed_file_lists_every_key() throws Exception {
    var tree = ConfigFile.tree(ConfigFile.reference(), "ninebark.yaml");
    var missing = new ArrayList<String>();
    missingKeys(NinebarkConfig.DEFAULT, tree, "", missing);
    missingKeys(
        StorageClassConfig.DEFAULT, tree.get("classes").get("STANDARD"), "classes.", missing);
    assertThat(missing).isEmpty();
  }

  private static void missingKeys(Record record, JsonNode node, String path, List<String> missing)
      throws ReflectiveOperationException {
    var keys = ConfigReader.keys(record.getClass());
    for (var component : record.getClass().getRecordComponents()) {
      var key = ConfigReader.key(component.getName());
      if (!keys.contains(key)) {
        continue;
      }
      var child = node.get(key);
      var value = component.getAccessor().invoke(record);
      if (child == null) {
        missing.add(path + key);
      } else if (value instanceof Record inner && child.isObject()) {
        missingKeys(inner, child, path + key + ".", missing);
      } else if (value instanceof Optional<?> optional
          && optional.isPresent()
          && optional.get() instanceof Record inner) {
        missingKeys(inner, child, path + key + ".", missing);
      }
    }
  }

  @Test
  void every_key_of_the_printed_file_is_explained_in_the_line_before_it() {
    var lines = ConfigFile.reference().lines().toList();
    int explained = ConfigFile.essentials().lines().toList().size();
    for (int i = 0; i < lines.size(); i++) {
      // The keys of a storage class are explained once, at STANDARD.
      boolean isKeyOfOtherClass = i >= explained && lines.get(i).startsWith("    ");
      if (lines.get(i).matches("\\s*[A-Za-z_-]+:.*") && !isKeyOfOtherClass) {
        assertThat(lines.get(i - 1).strip())
            .describedAs("line " + (i + 1) + ": " + lines.get(i))
            .startsWith("#");
      }
    }
  }

  @Test
  void an_empty_file_is_all_defaults() throws Exception {
    assertThat(ConfigFile.parse("", "empty")).isEqualTo(NinebarkConfig.DEFAULT);
    assertThat(ConfigFile.parse("# nothing\n", "empty")).isEqualTo(NinebarkConfig.DEFAULT);
  }

  @Test
  void keys_of_the_file_replace_their_defaults_only() throws Exception {
    var config =
        ConfigFile.parse(
            """
            listen: 0.0.0.0:80
            topology: {az-count: 5}
            disk: {capacity-bytes: 1 TiB}
            garbage-collection: {grace: 1 h}
            accounts:
              - id: 00000000000000000000000000000000000000000000000000000000000000ab
                display-name: ann
                keys: [{access-key: ANNSKEY, secret-key: annssecret}]
            """,
            "test");
    assertThat(config.listen().getPort()).isEqualTo(80);
    assertThat(config.topology())
        .isEqualTo(new TopologyConfig(5, TopologyConfig.DEFAULT.disksPerAzCount()));
    assertThat(config.disk().capacityBytes()).contains(1L << 40);
    assertThat(config.garbageCollection().grace()).hasHours(1);
    assertThat(config.garbageCollection().orphanAge())
        .isEqualTo(NinebarkConfig.DEFAULT.garbageCollection().orphanAge());
    assertThat(config.accounts().getFirst().keys().getFirst().accessKey()).isEqualTo("ANNSKEY");
    assertThat(config.toString()).doesNotContain("annssecret");
  }

  @Test
  void a_class_keeps_what_the_file_does_not_set_and_null_removes_it() throws Exception {
    var config =
        ConfigFile.parse(
            """
            classes:
              STANDARD: {scheme: "RS(10,4)"}
              STANDARD_IA: {compression: zstd}
              GLACIER: null
              DEEP_ARCHIVE: {archive: null}
              COLD: {scheme: "RS(4,2)", survives-azs-count: 0}
            durability: {goal-nines: {COLD: 6.5}}
            """,
            "test");
    var expected = new LinkedHashMap<>(NinebarkConfig.DEFAULT.classes());
    expected.remove("GLACIER");
    assertThat(config.classes().keySet()).containsAll(expected.keySet()).contains("COLD");
    assertThat(config.classes()).hasSize(expected.size() + 1);
    var standard = config.classes().get("STANDARD");
    assertThat(standard.scheme()).contains(Scheme.rs(10, 4));
    var infrequent = config.classes().get("STANDARD_IA");
    assertThat(infrequent.compression()).contains(Compression.ZSTD);
    assertThat(infrequent.scheme()).isEqualTo(expected.get("STANDARD_IA").scheme());
    assertThat(config.classes().get("DEEP_ARCHIVE").archive()).isEmpty();
    var cold = config.classes().get("COLD");
    assertThat(cold.scheme()).contains(Scheme.rs(4, 2));
    assertThat(cold.compression()).isEqualTo(StorageClassConfig.DEFAULT.compression());
    assertThat(config.durability().goalNines()).containsEntry("STANDARD", 11.0).hasSize(2);

    assertThatThrownBy(() -> ConfigFile.parse("classes: {GLACEIR: null, STANDARD: null}", "test"))
        .hasMessageContaining("classes.GLACEIR: found null, which removes a default")
        .hasMessageContaining("classes: STANDARD is missing");
  }

  @Test
  void the_former_keys_of_a_cluster_describe_a_process_only_with_a_certificate_or_an_id()
      throws ConfigException {
    var printed =
        "cluster: {node: node-1, az: az-1, nodes: [], index-joins: false, tls: null, id: null}";
    assertThat(ConfigFile.parse(printed, "test")).isEqualTo(NinebarkConfig.DEFAULT);

    var used =
        "cluster: {node: g, index-replicas: [{name: g, address: 'host:9200', az: b}], tls: {key: g.key}}";
    assertThat(ConfigFile.parse(used, "test").cluster().internal().describeProcess()).isTrue();
  }

  @Test
  void all_problems_are_reported_together_with_their_paths() {
    assertThatThrownBy(() ->
            ConfigFile.parse(
                """
                listn: 1
                listen: nowhere
                topology: 16
                garbage-collection:
                  grace: -1 s
                scrub: {max-bytes-per-second: many}
                disks: [/mnt/d1]
                repair: {repairs-at-once: 99999999999}
                gateway: {signature-version-two: maybe}
                classes:
                  STANDARD: {scheme: "RS(30,2)"}
                  GLACIER: {compression: lz4, archive: {bulk: soon}}
                  COLD: {archive: {standard: 3 h}}
                accounts:
                  - id: short
                    display-name: x
                    keys: []
                """,
                "bad.yaml"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("bad.yaml")
        .hasMessageContaining(
            "listn: unknown key, expected one of access-log, accounts, admin, alerts, audit, classes")
        .hasMessageContaining("listen: found 'nowhere', expected HOST:PORT")
        .hasMessageContaining("topology: found '16', expected keys and values")
        .hasMessageContaining("garbage-collection.grace: found '-1 s', expected a duration")
        .hasMessageContaining("scrub.max-bytes-per-second: found 'many', expected a size")
        .hasMessageContaining("repair.repairs-at-once: found '99999999999', expected a smaller")
        .hasMessageContaining("gateway.signature-version-two: found 'maybe', expected true")
        .hasMessageContaining("classes.STANDARD: scheme: found RS(30,2), expected 1 <= k <= 20")
        .hasMessageContaining("classes.GLACIER.compression: found 'lz4', expected zstd")
        .hasMessageContaining("classes.GLACIER.archive.bulk: found 'soon', expected a duration")
        .hasMessageContaining("classes.COLD.archive.bulk: missing")
        .hasMessageContaining("accounts[0]: id: found 'short', expected 64 hex digits");
  }

  @ParameterizedTest
  @ValueSource(strings = {"listen: [\n", "disks: []\ndisks: [/d]\n"})
  void invalid_yaml_is_reported_with_its_line(String text) {
    assertThatThrownBy(() -> ConfigFile.parse(text, "broken.yaml"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("broken.yaml")
        .hasMessageContaining(": expected YAML");
  }

  @Test
  void deleted_data_stays_until_the_next_snapshot_of_the_index_or_is_given_up_on_purpose()
      throws Exception {
    assertThatThrownBy(() -> ConfigFile.parse("garbage-collection: {grace: 9 min}\n", "short.yaml"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("garbage-collection.grace: found 9 min")
        .hasMessageContaining("expected at least snapshots.interval, which is 10 min");
    assertThatThrownBy(() -> ConfigFile.parse("snapshots: {interval: 1 h}\n", "rare.yaml"))
        .hasMessageContaining("garbage-collection.grace: found 15 min");
    assertThat(ConfigFile.parse("garbage-collection: {grace: 0 s}\n", "none.yaml"))
        .isNotEqualTo(NinebarkConfig.DEFAULT);
  }

  @Test
  void too_deep_yaml_is_refused() {
    assertThatThrownBy(() -> ConfigFile.parse("listen: " + "[".repeat(5000), "deep.yaml"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("expected YAML");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "app=s3cret-key",
        "users: {app: s3cret-key}",
        "users: {app:s3cret-key}",
        "users: {app: {secret-key:s3cret-key}}",
        "users: {app: {secret-key: s3cret-key",
        "users: {app: {secret-key: s3cret, policies: []}}",
        "users: {app: {policies: []}}",
        "users: {app: {secret-key-file: missing, policies: []}}",
        "buckets: {Photos: {}}",
        "policies: {all: '{}'}"
      })
  void a_wrong_declaration_is_refused_without_its_secret(String text) {
    assertThatThrownBy(
            () -> Declarations.complete(NinebarkConfig.DEFAULT, Map.of("NINEBARK_DECLARE", text)))
        .isInstanceOf(ConfigException.class)
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void a_code_may_have_each_spelling_that_the_commands_accept() throws Exception {
    for (var text : List.of("RS(4,2)", "rs:4,2", "4+2")) {
      var config = ConfigFile.parse("classes: {STANDARD: {scheme: '%s'}}".formatted(text), "test");
      assertThat(config.classes().get("STANDARD").scheme()).contains(Scheme.rs(4, 2));
    }
  }
}

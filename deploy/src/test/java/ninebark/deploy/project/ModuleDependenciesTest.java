package ninebark.deploy.project;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.gateway.http.client.AddressRule;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Worker;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Checks the layers of ARCHITECTURE.md: modules, and the packages inside them, depend on lower
 * layers only.
 */
class ModuleDependenciesTest {
  /** The modules of each layer, lowest first. */
  private static final List<List<String>> LAYERS =
      List.of(
          List.of("erasure"),
          List.of("storagenode"),
          List.of("metadata"),
          List.of("gateway", "scrubber", "lifecycle"),
          List.of("bench"),
          List.of("deploy"));

  /** The packages in deploy/src. */
  private static final Pattern EXECUTABLE =
      Pattern.compile("ninebark\\.deploy(\\.(admin|process).*)?");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("-tests.jar"))
          .importPackages("ninebark");

  @TestFactory
  Stream<DynamicTest> a_module_depends_on_lower_layers_only() {
    return LAYERS.stream()
        .flatMap(List::stream)
        .map(module -> DynamicTest.dynamicTest(module, () -> dependsOnLowerLayersOnly(module)));
  }

  private static void dependsOnLowerLayersOnly(String module) {
    int layer = layerOf(module);
    var forbidden =
        LAYERS.subList(layer, LAYERS.size()).stream()
            .flatMap(List::stream)
            .filter(other -> !other.equals(module))
            .map(other -> "ninebark." + other + "..")
            .toArray(String[]::new);
    if (forbidden.length > 0) {
      noClasses()
          .that()
          .resideInAPackage("ninebark." + module + "..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(forbidden)
          .check(CLASSES);
    }
  }

  @Test
  void every_module_has_classes_so_that_each_rule_checks_code() {
    for (var module : LAYERS.stream().flatMap(List::stream).toList()) {
      assertThat(CLASSES.stream().filter(c -> isInModule(c.getPackageName(), module)).count())
          .describedAs(module)
          .isPositive();
    }
  }

  @Test
  void packages_form_no_cycles() {
    slices().matching("ninebark.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  /** A name in a log line, a page or a search must lead to one class. */
  @Test
  void no_two_classes_have_the_same_name() {
    assertThat(CLASSES.stream().filter(JavaClass::isTopLevelClass).map(JavaClass::getSimpleName))
        .filteredOn(name -> !name.equals("package-info"))
        .doesNotHaveDuplicates();
  }

  /** The packages of each layer inside a module, lowest first; "" is the module's own package. */
  private static final Map<String, List<String>> INNER_LAYERS =
      Map.of(
          "gateway",
          List.of(
              "http",
              "protocol",
              "access",
              "client",
              "record",
              "events",
              "s3",
              "services",
              "remote",
              ""),
          "metadata",
          List.of(
              "",
              "lifecycle message rows",
              "state",
              "rocks",
              "folder",
              "mirror ratis snapshot",
              "raft",
              "lease pack partition quota recovery time"),
          "metadata.raft",
          List.of("", "storage transport", "health", "client", "routing", "revert", "replica"),
          "lifecycle",
          List.of("", "access rules", "pack", "garbage", "archive", "backup", "tier"),
          "deploy",
          List.of(
              "setup",
              "status",
              "alerts durability",
              "sizing",
              "membership",
              "admin",
              "process",
              ""));

  @TestFactory
  Stream<DynamicTest> inside_a_module_a_layer_depends_on_lower_layers_only() {
    return INNER_LAYERS.keySet().stream()
        .map(module -> DynamicTest.dynamicTest(module, () -> checkInnerLayers(module)));
  }

  private static void checkInnerLayers(String module) {
    var upward = new TreeSet<String>();
    for (var user : CLASSES) {
      if (isInModule(user.getPackageName(), module)) {
        int layer = innerLayer(user, module);
        user.getDirectDependenciesFromSelf().stream()
            .map(dependency -> dependency.getTargetClass().getBaseComponentType())
            .filter(used -> isInModule(used.getPackageName(), module))
            .filter(used -> innerLayer(used, module) > layer)
            .forEach(used -> upward.add(user.getName() + " -> " + used.getName()));
      }
    }
    assertThat(upward).isEmpty();
  }

  private static int innerLayer(JavaClass type, String module) {
    var names = type.getPackageName().split("\\.", -1);
    int depth = 1 + module.split("\\.", -1).length;
    var name = names.length > depth ? names[depth] : "";
    var layers = INNER_LAYERS.get(module);
    return IntStream.range(0, layers.size())
        .filter(layer -> List.of(layers.get(layer).split(" ", -1)).contains(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError(type.getPackageName() + " belongs to no layer"));
  }

  /** The loops of an index replica are not listed: the status shows the replica's own state. */
  @Test
  void every_class_with_a_background_loop_offers_it_as_a_worker() {
    var owners =
        CLASSES.stream()
            .filter(type -> !type.getPackageName().matches(".*\\.(raft\\..*|background)"))
            .filter(type -> type.getFields().stream().anyMatch(ModuleDependenciesTest::isLoop))
            .map(type -> type.getEnclosingClass().orElse(type));
    assertThat(owners)
        .hasSizeGreaterThan(20)
        .allMatch(type -> type.isAssignableTo(Worker.Owner.class));
  }

  private static boolean isLoop(JavaField field) {
    return field.getType().getAllInvolvedRawTypes().stream()
        .anyMatch(type -> type.isAssignableTo(Worker.class));
  }

  /** See "What may stay in deploy?" in deploy/DECISIONS.md. */
  @Test
  void the_executable_has_only_commands_and_assembly_and_no_worker_of_another_subject()
      throws IOException {
    try (var entries = Files.list(Path.of("src/main/java/ninebark/deploy"))) {
      assertThat(entries.filter(Files::isDirectory).map(one -> one.getFileName().toString()))
          .containsExactlyInAnyOrder("admin", "process");
    }
    assertThat(
            CLASSES.get(BackgroundLoop.class).getAccessesToSelf().stream()
                .filter(access -> access.getName().matches("<init>|whenIdle"))
                .map(JavaAccess::getOriginOwner)
                .filter(user -> EXECUTABLE.matcher(user.getPackageName()).matches())
                .map(ModuleDependenciesTest::outermostName))
        .as("loops that look after the secret files and the memory of the process")
        .containsOnly("BackendProcess", "KeyUpkeep", "ServerLoop", "StoreWorkers");
  }

  @Test
  void the_architecture_names_each_class_that_wakes_an_idle_server() throws IOException {
    var page = Files.readString(ProjectFiles.ROOT.resolve("ARCHITECTURE.md"));
    int start = page.indexOf("### What wakes an idle server");
    var section = page.substring(start, page.indexOf("\n#", start));
    assertThat(
            CLASSES.get(Activity.class).getAccessesToSelf().stream()
                .filter(access -> access.getName().matches("begin|stayAwake|note(Demand|Change)"))
                .map(access -> outermostName(access.getOriginOwner()))
                .distinct())
        .hasSizeGreaterThan(20)
        .filteredOn(name -> !section.contains("`" + name + "`"))
        .as("classes that 'What wakes an idle server' in ARCHITECTURE.md lacks")
        .isEmpty();
  }

  @Test
  void no_module_uses_libraries_reserved_for_others() {
    // The libraries that a module must not use are part of the design.
    var forbidden =
        Map.of(
            "erasure",
                List.of("io.netty..", "org.rocksdb..", "org.apache.ratis..", "tools.jackson.."),
            "storagenode", List.of("org.apache.ratis..", "tools.jackson.."),
            "metadata", List.of("io.netty.."),
            "gateway", List.of("org.rocksdb..", "org.apache.ratis.."),
            "scrubber", List.of("io.netty..", "org.apache.ratis.."),
            "lifecycle", List.of("io.netty..", "org.rocksdb..", "org.apache.ratis.."));
    forbidden.forEach((module, libraries) ->
        noClasses()
            .that()
            .resideInAPackage("ninebark." + module + "..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(libraries.toArray(String[]::new))
            .check(CLASSES));
  }

  @Test
  void in_the_gateway_only_the_http_package_uses_netty() {
    noClasses()
        .that()
        .resideInAPackage("ninebark.gateway..")
        .and()
        .resideOutsideOfPackage("ninebark.gateway.http")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.netty..")
        .check(CLASSES);
  }

  @Test
  void http_knows_nothing_of_the_index_and_the_disks() {
    noClasses()
        .that()
        .resideInAPackage("ninebark.gateway.http..")
        .should()
        .dependOnClassesThat(
            JavaClass.Predicates.resideInAnyPackage(
                    "ninebark.metadata..",
                    "ninebark.storagenode",
                    "ninebark.storagenode.[placement|shard|stripe|wire]..")
                // Accounts take turns at the processors as they do at all other queues.
                .and(
                    DescribedPredicate.not(
                        JavaClass.Predicates.belongToAnyOf(ClientId.class, FairSemaphore.class))))
        .check(CLASSES);
  }

  @Test
  void the_location_of_an_extent_is_read_only_through_its_sealed_type() {
    noClasses()
        .that()
        .doNotBelongToAnyOf(Extent.class)
        .should()
        .callMethod(Extent.class, "inPack")
        .orShould()
        .callMethod(Extent.class, "remote")
        .check(CLASSES);
  }

  @Test
  void only_the_export_of_traces_uses_open_telemetry() {
    noClasses()
        .that()
        .resideOutsideOfPackage("ninebark.deploy.setup.traces..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(CLASSES);
  }

  @Test
  void only_destinations_of_notifications_use_the_clients_of_brokers() {
    noClasses()
        .that()
        .resideOutsideOfPackage("ninebark.gateway.events.destination")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "org.apache.kafka..",
            "io.nats..",
            "com.rabbitmq..",
            "org.eclipse.paho..",
            "redis.clients..")
        .check(CLASSES);
  }

  /** The resolver blocks in native code, where a virtual thread would keep its carrier. */
  @Test
  void only_one_class_resolves_host_names() {
    assertThat(
            CLASSES.stream()
                .filter(user -> !isInModule(user.getPackageName(), "bench"))
                .flatMap(user -> user.getAccessesFromSelf().stream())
                .filter(access -> access.getTargetOwner().isAssignableTo(InetAddress.class))
                .filter(access ->
                    access
                        .getName()
                        .matches("get(All)?ByName|getLocalHost|get(Canonical)?HostName"))
                .map(access -> access.getOriginOwner().getSimpleName()))
        .containsOnly("HostNames");
  }

  /** Each class that uses one of these can connect to another server. */
  private static final Pattern CONNECTING =
      Pattern.compile(
          "java\\.net\\.(http\\.HttpClient|URL|\\w*URLConnection|Socket|DatagramSocket)"
              + "|java\\.nio\\.channels\\.\\w*(Socket|Datagram)Channel|javax\\.naming\\.\\w+\\.Initial\\w+"
              + "|io\\.netty\\.bootstrap\\.Bootstrap|com\\.unboundid\\.ldap\\.sdk\\.LDAPConnection\\w*"
              + "|com\\.nimbusds\\..*(Retriever|RemoteJWKSet|URLBased\\w+)|io\\.opentelemetry\\.exporter\\..*"
              + "|(org\\.apache\\.kafka|io\\.nats|com\\.rabbitmq|org\\.eclipse\\.(paho|angus)|redis\\.clients)\\..*");

  /**
   * A new HTTP client should be a WebClient. Others must limit size and time of responses
   * themselves, and are added here with the class that checks their addresses.
   */
  @Test
  void every_connection_that_leaves_the_cluster_passes_the_check_of_its_address() {
    var checkers =
        Map.ofEntries(
            entry("WebClient", "WebClient"),
            entry("WebConnections", "WebConnections"),
            entry("OriginClient", "OriginClient"),
            entry("LdapDirectory", "LdapDirectory"),
            entry("MailSender", "MailSender"),
            entry("TraceExport", "LoggedExporter"),
            entry("AmqpQueue", "DestinationKind"),
            entry("KafkaTopic", "DestinationKind"),
            entry("LimitedKafkaProducer", "DestinationKind"),
            entry("MqttTopic", "DestinationKind"),
            entry("NatsSubject", "DestinationKind"),
            entry("RedisStream", "DestinationKind"));
    // These reserve ports, accept connections, or reach only the processes of this store.
    var withinCluster =
        List.of("ClientChannel", "FreePorts", "MemberPort", "NodeClient", "LocalClient");

    assertThat(usersOf(type -> CONNECTING.matcher(type.getName()).matches()))
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(checkers.keySet().stream(), withinCluster.stream()).toList());
    assertThat(CLASSES.get(AddressRule.class).getMethodCallsToSelf())
        .extracting(call -> call.getOriginOwner().getSimpleName())
        .containsAll(checkers.values());
  }

  /** Returns the outermost classes of the store that use such a type. Benchmarks are clients. */
  private static List<String> usersOf(Predicate<JavaClass> isUsed) {
    return CLASSES.stream()
        .filter(user -> !isInModule(user.getPackageName(), "bench"))
        .filter(user ->
            user.getAccessesFromSelf().stream()
                .anyMatch(access -> isUsed.test(access.getTargetOwner())))
        .map(ModuleDependenciesTest::outermostName)
        .distinct()
        .toList();
  }

  private static String outermostName(JavaClass type) {
    return type.getName().replaceAll(".*\\.|\\$.*", "");
  }

  private static int layerOf(String module) {
    for (int layer = 0; layer < LAYERS.size(); layer++) {
      if (LAYERS.get(layer).contains(module)) {
        return layer;
      }
    }
    throw new IllegalArgumentException(module);
  }

  private static boolean isInModule(String packageName, String module) {
    return packageName.equals("ninebark." + module)
        || packageName.startsWith("ninebark." + module + ".");
  }
}

package ninebark.gateway;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

@Tag("gate")
class LayersTest {
  private static final String GATEWAY = "ninebark.gateway";

  /** The layers of the gateway, lowest first. Above them are the classes of the package itself. */
  private static final List<String> LAYERS =
      List.of("http", "protocol", "access", "record", "s3", "services");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(GATEWAY);

  @TestFactory
  Stream<DynamicTest> a_layer_depends_on_lower_layers_only() {
    return IntStream.range(0, LAYERS.size())
        .mapToObj(
            layer ->
                DynamicTest.dynamicTest(LAYERS.get(layer), () -> dependsOnLowerLayersOnly(layer)));
  }

  private static void dependsOnLowerLayersOnly(int layer) {
    var higher =
        Stream.concat(
                Stream.of(GATEWAY),
                LAYERS.subList(layer + 1, LAYERS.size()).stream()
                    .map(other -> GATEWAY + "." + other + ".."))
            .toArray(String[]::new);
    noClasses()
        .that()
        .resideInAPackage(GATEWAY + "." + LAYERS.get(layer) + "..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(higher)
        .check(CLASSES);
  }

  @Test
  void every_package_belongs_to_a_layer() {
    var packages = CLASSES.stream().map(JavaClass::getPackageName).distinct().toList();
    assertThat(packages)
        .allMatch(
            name ->
                name.equals(GATEWAY)
                    || LAYERS.contains(name.substring(GATEWAY.length() + 1).split("\\.")[0]));
  }

  @Test
  void packages_depend_in_one_direction() {
    slices().matching("ninebark.gateway.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void only_the_http_package_uses_netty() {
    noClasses()
        .that()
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
        .dependOnClassesThat()
        .resideInAnyPackage(
            "ninebark.metadata..",
            "ninebark.storagenode",
            "ninebark.storagenode.[placement|shard|stripe|wire]..")
        .check(CLASSES);
  }
}

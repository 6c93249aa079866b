package ninebark.deploy.admin.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.gateway.client.ClientKey;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The search for servers among the processes of a machine, which are folders here. */
class LocalServersTest {
  private static final UUID STORE = UUID.randomUUID();

  @TempDir Path folder;
  private Path processes;

  @BeforeEach
  void create() throws IOException {
    processes = Files.createDirectory(folder.resolve("proc"));
    Files.createSymbolicLink(processes.resolve("self"), process("1", "sh", "host"));
    process("2", "java", "host");
  }

  private Path process(String number, String program, String network) throws IOException {
    var process = Files.createDirectories(processes.resolve(number));
    Files.writeString(process.resolve("comm"), program + "\n");
    Files.writeString(process.resolve("cmdline"), "java\0-jar\0/opt/ninebark.jar\0server\0");
    Files.createDirectory(process.resolve("fd"));
    Files.createSymbolicLink(
        Files.createDirectory(process.resolve("ns")).resolve("net"), Path.of(network));
    return process;
  }

  /** Lets a process have the open file of a server. */
  private Path serve(Path process, String data, UUID store, int port) throws IOException {
    var root = Files.createDirectories(folder.resolve(data));
    var server =
        new LocalServer(
            root,
            store,
            URI.create("http://127.0.0.1:" + (port + 1)),
            URI.create("http://127.0.0.1:" + port),
            new ClientKey("KEY" + port, "secret", Optional.empty()),
            root.resolve("root.key"));
    server.publish(root).close();
    return Files.createSymbolicLink(
        process.resolve("fd").resolve("" + port), root.resolve(LocalServer.FILE));
  }

  private LocalServers find(String... data) throws IOException {
    return LocalServers.find(
        processes,
        Map.of("SUDO_UID", "1001"),
        data.length == 0 ? Optional.empty() : Optional.of(folder.resolve(data[0])));
  }

  @Test
  void a_server_is_found_as_long_as_its_process_lives() throws Exception {
    assertThat(find().only()).isEmpty();
    var open = serve(process("3", "java", "host"), "data", STORE, 9000);
    var server = find().only().orElseThrow();
    assertThat(server.endpoint()).hasPort(9000);
    assertThat(server.admin()).hasPort(9001);
    assertThat(server.key().accessKeyId()).isEqualTo("KEY9000");
    Files.delete(open);
    assertThat(find().only()).isEmpty();
  }

  @Test
  void several_servers_are_named_but_the_gateways_of_a_cluster_are_one_store() throws Exception {
    serve(process("3", "java", "host"), "one", STORE, 9000);
    serve(process("4", "java", "host"), "two", STORE, 9010);
    assertThat(find().only().orElseThrow().endpoint()).hasPort(9000);
    serve(process("5", "java", "host"), "other", UUID.randomUUID(), 9020);
    assertThatThrownBy(() -> find().only())
        .hasMessageContaining("found 3 servers")
        .hasMessageContaining("--data " + folder.resolve("other"));
    assertThat(find("other").only().orElseThrow().endpoint()).hasPort(9020);
  }

  @Test
  void a_damaged_file_is_named_and_does_not_send_the_command_to_another_store() throws Exception {
    var file = serve(process("3", "java", "host"), "one", STORE, 9000).toRealPath();
    serve(process("4", "java", "host"), "other", UUID.randomUUID(), 9010);
    Files.write(file, new byte[] {-1, 0, '=', '\n'});

    assertThatThrownBy(() -> find().only()).hasMessageContainingAll(file + ": ", "restart");
    assertThatThrownBy(() -> find("one").only()).hasMessageContainingAll(file + ": ", "restart");
    assertThat(find("other").only().orElseThrow().endpoint()).hasPort(9010);
    assertThat(find("other").hint()).isEmpty();
    assertThat(find().behindProxy()).isEmpty();
    assertThat(find("other").behindProxy()).isPresent();
  }

  @Test
  void the_launchers_temporary_store_is_found_only_by_its_folder() throws Exception {
    var temporary = process("3", "java", "host");
    var option = "-Dninebark.temporary=true";
    assertThat(Path.of("package/ninebark")).content().contains(option);
    Files.writeString(
        temporary.resolve("cmdline"), "java\0" + option + "\0-jar\0/opt/ninebark.jar\0server\0");
    serve(temporary, "temporary", UUID.randomUUID(), 9010);
    assertThat(find().only()).isEmpty();

    serve(process("4", "java", "host"), "data", STORE, 9000);
    assertThat(find().only().orElseThrow().endpoint()).hasPort(9000);
    assertThat(find("temporary").only().orElseThrow().endpoint()).hasPort(9010);
  }

  @Test
  void a_server_in_a_container_with_a_network_of_its_own_is_left_out() throws Exception {
    serve(process("3", "java", "container"), "data", STORE, 9000);
    assertThat(find().only()).isEmpty();
  }

  @Test
  void root_finds_services_but_not_what_any_user_started() throws Exception {
    var process = process("3", "java", "host");
    var open = serve(process, "data", STORE, 9000);
    assumeThat(Files.getAttribute(process, "unix:uid")).as("only root can").isEqualTo(0);

    own(process, 998);
    assertThat(find().only()).as("a file of another user").isEmpty();
    own(open.toRealPath(), 998);
    assertThat(find().only()).as("a service").isPresent();
    own(process, 1001);
    own(open.toRealPath(), 1001);
    assertThat(find().only()).as("of the user who runs sudo").isPresent();
    own(process, 1002);
    own(open.toRealPath(), 1002);
    assertThat(find().only()).as("of a stranger").isEmpty();
    assertThat(find().hint().orElseThrow()).contains("1002", "--data");
    assertThat(find("data").only()).as("named").isPresent();

    own(processes.resolve("1"), 1003);
    assertThat(find("data").only()).as("for another user").isEmpty();
    assertThat(find().hint().orElseThrow()).contains("1002", "sudo");
  }

  private static void own(Path file, int user) throws IOException {
    Files.setAttribute(file, "unix:uid", user);
  }
}

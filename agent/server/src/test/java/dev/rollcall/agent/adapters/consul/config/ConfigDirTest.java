package dev.rollcall.agent.adapters.consul.config;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.ServiceBody;
import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.server.config.flags.Flag;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --config-dir}, from the flag to the definitions. */
class ConfigDirTest {
    private static final String REQUEST = """
            {"ID": "web_1", "Name": "web", "Port": 80, "Address": "10.0.0.1", "Tags": ["a", "b"], "Meta": {"My_Key": "v"},
             "EnableTagOverride": true, "Weights": {"Passing": 5, "Warning": 1},
             "TaggedAddresses": {"lan_ipv4": {"Address": "10.0.0.2", "Port": 81}},
             "Checks": [
               {"HTTP": "https://localhost/", "Interval": "5s", "TLSSkipVerify": true, "Header": {"X_Y": ["1"]}, "Body": "{}\\n"},
               {"ID": "disk", "Args": ["true"], "Interval": "1m"},
               {"TTL": "30s", "DeregisterCriticalServiceAfter": "1h"}]}""";
    private static final String HCL = """
            service {
              check { ttl = "30s", deregister_critical_service_after = "1h" }
              id = "web_1"
              name = "web"
              port = 80
              address = "10.0.0.1"
              tags = ["a", "b"]
              meta = { My_Key = "v" }
              enable_tag_override = true
              weights { passing = 5 }
              tagged_addresses "lan_ipv4" { address = "10.0.0.2", port = 81 }
              checks {
                http = "https://localhost/"
                interval = "5s"
                tls_skip_verify = true
                header { X_Y = ["1"] }
                body = <<-END
                  {}
                  END
              }
              checks = [{ id = "disk", args = ["true"], interval = "1m" }]
            }
            """;

    @TempDir
    private Path dir;

    private Path write(String name, String text) throws IOException {
        Path file = dir.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        return Files.writeString(file, text);
    }

    private AgentConfig load(String... more) throws ConfigException {
        return ConfigLoader.load(
                Stream.concat(Stream.of("--name=n1", "--config-dir=" + dir), Stream.of(more))
                        .toArray(String[]::new),
                Map.of());
    }

    private List<String> warnings(AgentConfig config) {
        return config.log().warnings().stream()
                .filter(warning -> warning.contains(dir + "/"))
                .map(warning -> warning.replace(dir + "/", ""))
                .toList();
    }

    private static List<String> services(List<ServiceDefinition> services) {
        return services.stream()
                .map(service -> service.name() + ":" + service.port()
                        + service.checks().stream().map(CheckDefinition::id).toList())
                .toList();
    }

    @Test
    void eachFormIsTheServiceOfARequest() throws Exception {
        List<ServiceDefinition> expected = List.of(ServiceBody.parse(new JsonBody(new JsonObject(REQUEST)), "n1"));
        for (Map.Entry<String, String> form : List.of(
                Map.entry("a.json", "{\"service\": " + REQUEST + "}"),
                Map.entry("a.json", "{\"Services\": [" + REQUEST + "], \"checks\": [], \"check\": null}"),
                Map.entry("a.hcl", "{\"service\": [" + REQUEST + "]}"),
                Map.entry("a.hcl", "{\"service\": [" + REQUEST + ",],}"),
                Map.entry("a.hcl", "{\"checks\": []\n\"service\": " + REQUEST + "}"),
                Map.entry("a.hcl", HCL),
                Map.entry("a.hcl", HCL.replace("service {", "services {")),
                Map.entry("a.hcl", HCL.replace("service {", "services = [{") + "]"))) {
            Path file = write(form.getKey(), form.getValue());
            assertEquals(expected, load().discovery().services(), form::getValue);
            assertEquals(List.of(), warnings(load()));
            Files.writeString(file, form.getValue().replace("\n", "\r\n"), UTF_16);
            assertEquals(expected, load().discovery().services(), form::getValue);
            Files.delete(file);
        }
    }

    @Test
    void laterFilesAndDirectoriesReplaceEarlierOnes() throws Exception {
        write("0.hcl", "check { name = \"extra\", service_id = \"a\", ttl = \"1m\" }");
        write("10.hcl", "service { name = \"a\", port = 1 }\nservice { name = \"b\", port = 1 }");
        write("9.json", "{\"service\": {\"name\": \"a\", \"port\": 2}}");
        write(".hidden.hcl", "service { name = \"c\" }");
        write("more/0.hcl", "service { name = \"b\", port = 3 }");
        for (String skipped : List.of("._a.json", "a.hcl.bak", "a.json~", "consul.env", "A.JSON")) {
            write(skipped, "broken {");
        }
        write("empty.hcl", "");
        AgentConfig config = load("--config-dir=" + dir.resolve("more"));
        assertEquals(
                List.of("c:0[]", "a:2[extra]", "b:3[]"),
                services(config.discovery().services()));
        assertEquals(
                List.of(
                        "A.JSON is ignored: only files that end with .hcl or .json are read",
                        "consul.env is ignored: only files that end with .hcl or .json are read",
                        "more is ignored: only files that end with .hcl or .json are read",
                        "9.json: line 1: this definition replaces the one in 10.hcl: line 1, which has the same id 'a'",
                        "more/0.hcl: line 1: this definition replaces the one in 10.hcl: line 2, which has the same id 'b'"),
                warnings(config));
    }

    @Test
    void namesWhatHasNoMeaningButNoValue() throws Exception {
        write("consul.hcl", """
                datacenter = "secret"
                encrypt = "secret"
                acl { tokens { agent = "secret" } }
                ui_config { enabled = true }
                leave_on_terminate = true
                enable_local_script_checks = true
                check_update_interval = "5m"
                """);
        write("web.hcl", """
                service {
                  name = "web"
                  token = "secret"
                  connect { native = false }
                  proxy { expose {} }
                  kind = "typical"
                  namespace = "default"
                  check { ttl = "1m", udp = "", shell = "/bin/sh" }
                }
                """);
        AgentConfig config = load();
        assertEquals(List.of("web:0[service:web]"), services(config.discovery().services()));
        assertEquals(
                List.of(
                        "consul.hcl: line 1: 'datacenter' is ignored: use --datacenter",
                        "consul.hcl: line 2: 'encrypt' is ignored: to encrypt the traffic of agents, use --certs-dir",
                        "consul.hcl: line 3: 'acl' is ignored: to restrict access, use 'rollcall auth init' and --agent-user",
                        "consul.hcl: line 4: 'ui_config', 'leave_on_terminate', 'check_update_interval' are ignored: Rollcall has no such setting"),
                warnings(config));
    }

    @Test
    void aDefinitionIsObeyedWholeOrRefused() throws Exception {
        for (String type : List.of("alias_service", "alias_node", "h2ping", "udp", "os_service", "script")) {
            String check = "check { name = \"c\", " + type + " = \"secret\", interval = \"1s\" }";
            assertRefused("a.hcl", check, "line 1: '" + type + "' is not supported");
            assertRefused("a.hcl", "service { name = \"a\"\n" + check + " }", "line 2: '" + type + "' is not");
        }
        for (String field : List.of(
                "namespace = \"secret\"",
                "partition = \"secret\"",
                "kind = \"mesh-gateway\"",
                "connect { sidecar_service {} }",
                "name = \"secret\"")) {
            assertRefused(
                    "a.hcl",
                    "service { name = \"a\"\n" + field + " }",
                    "line 2: '" + field.split(" ", -1)[0] + "' is ");
        }
        assertRefused("a.hcl", "partition = \"secret\"", "line 1: 'partition' is not supported");
        assertRefused("a.hcl", "servcie { name = \"a\" }", "line 1: unknown key 'servcie': did you mean 'service'?");
        assertRefused("a.hcl", "chek { name = \"a\" }", "line 1: unknown key 'chek': did you mean 'check'?");
        assertRefused("a.json", "{\"name\": \"a\"}", "line 1: a definition has to be inside");
        assertRefused(
                "a.json",
                "{\"service\": {\"name\": \"a\"},\n\"service\": {\"name\": \"b\"}}",
                "line 2: 'service' is repeated");
    }

    @Test
    void checksOfTwoServicesMayHaveOneName() throws Exception {
        String text = "service { name = \"a\" }\ncheck { name = \"up\", service_id = \"a\", ttl = \"1m\" }\n";
        write("a.hcl", text + text.replace("\"a\"", "\"b\""));
        assertEquals(List.of("a:0[up]", "b:0[up]"), services(load().discovery().services()));
    }

    @Test
    void readsPortsSocketsContainersAndTheIdOfTheNode() throws Exception {
        String id = "e0155642-135d-4739-9853-a1ee6c9f945b";
        write("a.hcl", """
                node_id = "%s"
                service {
                  name = "a"
                  ports = [{ name = "metrics", port = 1 }, { name = "http", port = 2, default = true }]
                  check { docker_container_id = "c", args = ["true"], interval = "9s" }
                }
                service { name = "b", socket_path = "/run/b" }
                """.formatted(id));
        AgentConfig.Discovery config = load().discovery();
        assertEquals(id, config.node().id());
        assertEquals(List.of("a:2[service:a]", "b:0[]"), services(config.services()));
        assertEquals(
                new CheckAction.Command(List.of("docker", "exec", "c", "true")),
                config.services().get(0).checks().get(0).action());
        assertTrue(config.services().get(0).attributes().consulExtension().contains("metrics"));
        assertTrue(config.services().get(1).attributes().consulExtension().contains("/run/b"));
        assertRefused(
                "b.hcl", "service { name = \"c\", ports = [{ name = \"a\", port = 1 }] }", "line 1: Invalid Ports");
    }

    @Test
    void adviceNamesFlagsThatExist() {
        Pattern.compile("--([a-z-]+)")
                .matcher(String.join(" ", AgentSettings.ADVICE.values()))
                .results()
                .forEach(flag -> assertNotNull(Flag.named(flag.group(1)), flag.group()));
    }

    @Test
    void errorsNameFileAndLine() throws Exception {
        assertRefused(
                "a.hcl",
                "service {\n name = \"a\"\n prot = 1\n}",
                "line 3: unknown key 'prot' in 'service': did you mean 'port'?");
        assertRefused("a.hcl", "service {\n name = \"a\"\n port = \"1\"\n}", "line 3: 'port' has to be a number");
        assertRefused("a.hcl", "\nservice {\n port = 1\n}", "line 2: Missing service name");
        assertRefused(
                "a.hcl", "service {\n name = \"a\"\n check {\n tcp = \"a:1\" }\n}", "line 3: Invalid check: Interval");
        assertRefused("a.hcl", "check {\n name = \"a\"\n ttl = 10\n}", "line 3: 'ttl' has to be a number with a unit");
        assertRefused("a.hcl", "\ncheck { ttl = \"1s\" }", "line 2: this check needs an 'id' or a 'name'");
        assertRefused(
                "a.hcl", "check { id = \"a\", service_id = \"b\", ttl = \"9s\" }", "line 1: no file of --config-dir");
        assertRefused(
                "a.hcl",
                "\ncheck { id = \"" + "x".repeat(300) + "\", ttl = \"9s\" }",
                "line 2: the id of a check of a node");
        assertRefused("a.hcl", "check { id = \"a\", http = \"ftp://u:secret@a\", interval = \"9s\" }", "line 1: ");
        assertRefused("a.json", "{\n\"encrypt\": secret}", "line 2, column ");
        assertRefused("a.json", "{\"service\": {\n\"name\": \"a\",\n}}", "line 3, column ");
        assertRefused("a.json", "{\"service\":\n {\"name\": \"a\"}", "line 2, column ");
        assertRefused("a.json", "{}\n{}", "line 2, column 2: text follows");
        assertRefused("a.json", "{\"a\":" + "[".repeat(100_000), "line 1, column ");
        assertRefused("a.json", "{\"services\": [\n\"secret\"]}", "line 2: 'services' has to be an object");
    }

    private void assertRefused(String name, String text, String beginning) throws IOException {
        Path file = write(name, text);
        String line = assertThrows(ConfigException.class, this::load).line();
        assertTrue(line.startsWith(file + ": " + beginning), line);
        assertFalse(line.contains("secret"), line);
        Files.delete(file);
    }

    @Test
    void feedsTheNodeAndCombinesWithOtherSources() throws Exception {
        write(
                "a.hcl",
                "node_meta { rack = \"1\", row = \"1\" }\ncheck { name = \"disk\", args = [\"true\"], interval = \"9s\" }");
        write("b.json", "{\"node_meta\": {\"row\": \"2\"}, \"service\": {\"name\": \"b\"}}");
        Path own = write("own/services.yaml", "services: [{name: own, port: 1}]");
        AgentConfig.Discovery config =
                load("--node-meta=rack:flag", "--services-file=" + own).discovery();
        assertEquals(List.of("own:1[]", "b:0[]"), services(config.services()));
        assertEquals(Map.of("rack", "flag", "row", "2"), config.node().meta());
        assertEquals(
                List.of("disk"),
                config.node().checks().stream().map(CheckDefinition::id).toList());

        write("own/services.yaml", "services: [{name: own, id: b, port: 1}]");
        String line = assertThrows(ConfigException.class, () -> config.source().reload(new ArrayList<>()))
                .line();
        assertTrue(line.contains("b.json: line 1: --service or --services-file has the id 'b' too"), line);
    }

    @Test
    void variableAndConfigurationFileNameSeveralDirectories() throws Exception {
        Path one = write("one/a.hcl", "service { name = \"a\" }");
        write("two/b.hcl", "service { name = \"b\" }");
        String list = one + "," + dir.resolve("two");
        Path file = write("agent.yaml", "config-dir: [" + list + "]");
        for (Map<String, String> variables :
                List.of(Map.of("ROLLCALL_CONFIG_DIR", list), Map.of("ROLLCALL_CONFIG_FILE", file.toString()))) {
            assertEquals(
                    List.of("a:0[]", "b:0[]"),
                    services(ConfigLoader.load(new String[0], variables)
                            .discovery()
                            .services()));
        }
    }

    @Test
    void reloadFollowsAConfigMapAndRefusesATruncatedFile() throws Exception {
        write("..1/a.hcl", "service { name = \"a\" }");
        Files.createSymbolicLink(dir.resolve("..data"), Path.of("..1"));
        Files.createSymbolicLink(dir.resolve("a.hcl"), Path.of("..data/a.hcl"));
        ServiceSource source = load().discovery().source();

        write("..2/b.hcl", "service { name = \"b\" }");
        write("..2/empty.hcl", "");
        Files.delete(dir.resolve("..data"));
        Files.createSymbolicLink(dir.resolve("..data"), Path.of("..2"));
        List<String> warnings = new ArrayList<>();
        assertEquals(List.of("b:0[]"), services(source.reload(warnings).services()));
        assertEquals(List.of(), warnings);

        write("..2/b.hcl", "");
        String line = assertThrows(ConfigException.class, () -> source.reload(warnings))
                .line();
        assertTrue(line.startsWith(dir + "/b.hcl is empty"), line);
    }
}

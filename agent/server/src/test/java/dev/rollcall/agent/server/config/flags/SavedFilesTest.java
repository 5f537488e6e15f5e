package dev.rollcall.agent.server.config.flags;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files as people save them give the same result as a clean file, or an error that names the cause. */
class SavedFilesTest {
    private static final String SERVICES = """
            services:
              - name: a
                port: 1
                meta: {city: Zürich}
                checks:
                  - {http: "http://a/x", status: "200,204", follow-redirects: true}
            """;

    @TempDir
    private Path directory;

    private AgentConfig load(String flags, byte[] content) throws Exception {
        Path file = Files.write(directory.resolve("file"), content);
        return ConfigLoader.load((flags + "=" + file).split(" ", -1), Map.of());
    }

    private List<ServiceDefinition> services(String text) throws Exception {
        return load("--services-file", text.getBytes(UTF_8)).discovery().services();
    }

    private static List<byte[]> saved(String text) {
        String windows = text.replace("\n", "\r\n");
        return List.of(
                windows.getBytes(UTF_8),
                text.replace('\n', '\r').getBytes(UTF_8),
                text.strip().getBytes(UTF_8),
                ("\uFEFF" + windows).getBytes(UTF_8),
                ("\uFEFF" + windows).getBytes(UTF_16LE),
                ("\uFEFF" + text).getBytes(UTF_16BE));
    }

    @Test
    void servicesFileInAnyEncoding() throws Exception {
        for (byte[] content : saved(SERVICES)) {
            assertEquals(
                    services(SERVICES),
                    load("--services-file", content).discovery().services());
        }
    }

    @Test
    void configurationFileInAnyEncoding() throws Exception {
        for (byte[] content : saved("name: nü\nui-writes: Yes\nquota-backend-bytes: 8.589934592e+09\n---\n")) {
            AgentConfig config = load("--config-file", content);
            assertEquals("nü", config.identity().name());
            assertTrue(config.listen().uiWrites());
            assertEquals(8L << 30, config.limits().member().quotaBackendBytes());
        }
    }

    @Test
    void passwordInAnyEncoding() throws Exception {
        for (byte[] content : saved("pass wört\n")) {
            AgentConfig config = load("--agent-user=u --agent-password-file", content);
            assertEquals(
                    "pass wört", Objects.requireNonNull(config.auth().agent()).password());
            assertEquals(List.of(), config.log().warnings());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\nsecret\n", "# user u\nsecret\n", "secret \n"})
    void warnsOfPasswordThatMayNotBeMeant(String text) throws Exception {
        String warnings = load("--agent-user=u --agent-password-file", text.getBytes(UTF_8))
                .log()
                .warnings()
                .toString();
        assertTrue(warnings.contains("--agent-password-file") && !warnings.contains("secret"), warnings);
    }

    @Test
    void authoritiesOfChecksInAnyEncoding() throws Exception {
        for (byte[] content : saved(Files.readString(Path.of("src/test/resources/ca.pem")))) {
            AgentConfig config = load("--service=a --service-port=1 --check=https://a/ --check-ca-file", content);
            assertEquals(1, config.discovery().services().size());
        }
    }

    @Test
    void otherEncodingsNameTheLine() {
        String line = assertThrows(ConfigException.class, () -> load("--services-file", SERVICES.getBytes(ISO_8859_1)))
                .line();
        assertTrue(line.endsWith("is not UTF-8 text in line 4: save it as UTF-8"), line);
        line = assertThrows(ConfigException.class, () -> load("--services-file", SERVICES.getBytes(UTF_16LE)))
                .line();
        assertTrue(line.endsWith("save it as UTF-8"), line);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\n\t\"services\":\t[{\n\t\t\"name\":\"a\", \"port\":1.0, \"meta\":{\"city\":\"Z\\u00fcrich\"},"
                        + " \"tags\":null,\n\t\t\"checks\":[{\"http\":\"http://a/x\",\"status\":[200,204],"
                        + "\"follow-redirects\":true}]\n\t}]\n}",
                "---\n" + SERVICES + "---\n",
                SERVICES + "...\n---\n# nothing\n",
                SERVICES + "    tags:\n    zone: ''\n    weight: ~\n",
                """
                defaults: &check {status: [200, 204], follow-redirects: True, http: "http://b/"}
                x-note: unused
                services:
                  - {name: &name a, port: 1, meta: {city: Zürich}, checks: [{<<: *check, http: "http://a/x"}]}
                """
            })
    void servicesInOtherSpellings(String text) throws Exception {
        assertEquals(services(SERVICES), services(text));
    }

    @Test
    void aliasesRepeatValues() throws Exception {
        List<ServiceDefinition> both =
                services("services: [{name: a, port: &p 1, tags: &t [x, y]}, {name: b, port: *p, tags: *t}]");
        assertEquals(1, both.get(1).port());
        assertEquals(List.of("x", "y"), both.get(1).tags());
    }

    @Test
    void emptyValues() throws Exception {
        assertEquals(List.of(), services("# none"));
        assertEquals(List.of(), services("services:\n"));
        ServiceDefinition service = services(
                        "services: [{name: a, port: 1, meta: {k: , l: ''}, checks: [{command: [echo, '']}]}]")
                .get(0);
        assertEquals(Map.of("k", "", "l", ""), service.meta());
        assertEquals(
                new CheckAction.Command(List.of("echo", "")),
                service.checks().get(0).action());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "services: []\\n---\\nservices: []|line 3, column 1: more than one document",
                "{\"services\": []} x|line 1, column 18: not YAML",
                "{\"services\": [], \"services\": []}|line 1, column 18: 'services' is given twice",
                "services:\u00a0x\\na: b|line 1 has a no-break space",
                "services: []\\n\u001b.|line 2: not YAML: the character U+001B is not allowed",
                "services: *none|line 1, column 11: not YAML: found undefined alias none",
                "services: &a [*a]|nested too deeply",
                "services: [{<<: 1}]|line 1, column 17: '<<' needs a mapping",
                "services: [{[a]: 1}]|line 1, column 13: a key must be plain text",
            })
    void nothingIsReadInPart(String text, String message) {
        String line = assertThrows(ConfigException.class, () -> services(text.replace("\\n", "\n")))
                .line();
        assertTrue(line.contains(message), line);
    }

    @Test
    void aliasesCannotFillTheHeap() {
        StringBuilder text = new StringBuilder("x-0: &a0 [x]\n");
        for (int level = 1; level < 10; level++) {
            text.append("x-%d: &a%d [%s]\n".formatted(level, level, ("*a" + (level - 1) + ",").repeat(20)));
        }
        String line = assertThrows(ConfigException.class, () -> services(text.toString()))
                .line();
        assertTrue(line.contains("too many values"), line);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "tcp: 'tcp://a:1', tls: true|tls://a:1",
                "tcp: 'TCP://a:1', tls: yes|tls://a:1",
                "grpc: 'grpc://a:1/s', tls: on|grpcs://a:1/s",
                "tcp: 'tcp://a:1', tls-verify: true|tls://a:1",
                "tcp: 'tcp://a:1', tls: no|tcp://a:1",
                "tcp: 'tls://a:1'|tls://a:1",
            })
    void tlsAppliesToTargetsWithAScheme(String check, String url) throws Exception {
        AgentConfig config =
                load("--services-file", ("services: [{name: a, port: 1, checks: [{" + check + "}]}]").getBytes(UTF_8));
        assertEquals(
                List.of(CheckDefinition.of(CheckAction.parse(url)).build()),
                config.discovery().services().get(0).checks());
        assertEquals(List.of(), config.log().warnings());
    }
}

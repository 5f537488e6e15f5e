package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.discovery.definition.ServiceConfig;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.StatusCodes;
import dev.rollcall.registry.model.WarmUp;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceConfigTest {
    private static final String CA_FILE = "src/test/resources/ca.pem";

    @TempDir
    private Path dir;

    @Test
    void parsesServiceFlags() throws ConfigException {
        ServiceDefinition service = only(
                "--service orders --service-port 8080 --service-id o-1 --service-address 10.0.0.7 --service-tag blue"
                        + " --service-tag canary --service-meta version=7 --service-meta a=b=c --service-zone eu-1"
                        + " --service-weight 50 --ttl 5s --check http://10.0.0.7:8080/ok --check-interval 500ms"
                        + " --check-timeout 250ms --check-rise 1 --check-fall 5",
                Map.of());
        assertEquals("orders", service.name());
        assertEquals("o-1", service.id());
        assertEquals("10.0.0.7", service.address());
        assertEquals(8080, service.port());
        assertEquals(List.of("blue", "canary"), service.tags());
        assertEquals(Map.of("version", "7", "a", "b=c"), service.meta());
        assertEquals("eu-1", service.zone());
        assertEquals(50, service.weight());
        assertEquals(5, service.ttlSeconds());
        assertEquals(
                List.of(CheckDefinition.of(CheckAction.Http.get("http://10.0.0.7:8080/ok"))
                        .interval(Duration.ofMillis(500))
                        .timeout(Duration.ofMillis(250))
                        .rise(1)
                        .fall(5)
                        .build()),
                service.checks());
    }

    @Test
    void flagsVariablesAndFilesSetAWarmUp() throws Exception {
        String web = "--service web --service-port 80";
        WarmUp minute = WarmUp.of(Duration.ofMinutes(1));
        assertEquals(
                minute,
                only(web + " --service-warm-up 60s", Map.of()).attributes().warmUp());
        assertEquals(
                minute,
                only(web, Map.of("ROLLCALL_APP_WARM_UP", "1m")).attributes().warmUp());
        byte[] body = "{\"port\":80,\"weight\":9,\"warm-up\":\"60s\"}".getBytes(StandardCharsets.UTF_8);
        var refused =
                assertThrows(InvalidServiceException.class, () -> ServiceConfig.ofRequest(body, false, "web", "w"));
        assertTrue(String.valueOf(refused.getMessage()).contains("the weight 9 is too small"));
        assertRefused("--service-address 0.0.0.0", "wildcard address");
        assertRefused("--service-warm-up 2h", "warm-up of 7200s is out of range");
        assertRefused("--service-warm-up soon", "is not a time");
    }

    @Test
    void flagsVariablesAndFilesAgreeOnPortsAndTagChecks() throws Exception {
        ServiceDefinition expected = only(
                "--service db --service-port SQL=5432 --service-port api=8008 --check-tag primary=http://h/p?a=b",
                Map.of());
        assertEquals(
                "5432 {sql=5432, api=8008}",
                expected.port() + " " + expected.attributes().ports());
        assertEquals(
                List.of(CheckDefinition.of(CheckAction.Http.get("http://h/p?a=b"))
                        .tag("primary")
                        .build()),
                expected.checks());
        assertEquals(
                expected,
                only(
                        "--service db",
                        Map.of(
                                "ROLLCALL_APP_PORT",
                                "sql=5432, api=8008",
                                "ROLLCALL_APP_CHECK_TAG",
                                "primary=http://h/p?a=b")));
        Path file = Files.writeString(
                dir.resolve("s.yaml"),
                "services: [{name: db, ports: {api: 8008, sql: 5432}, port: 5432, checks: [{http: 'http://h/p?a=b', tag: primary}]}]");
        assertEquals(expected, only("--services-file " + file, Map.of()));
        assertEquals(
                3,
                only("--service a --service-port b=1 --service-port 3", Map.of())
                        .port());
    }

    @Test
    void toleranceOfTheStatusDoesNotApplyToTags() throws ConfigException {
        ServiceDefinition service = only(
                "--service a --service-port 1 --check http://h/ --check-status 200,429 --check-fall 5 --check-tag active=http://h/",
                Map.of());
        assertEquals(
                CheckDefinition.of(CheckAction.Http.get("http://h/"))
                        .tag("active")
                        .build(),
                service.checks().get(1));
    }

    @Test
    void zoneOfAgentAndZoneOfServiceAreEachOthersDefault() throws Exception {
        String service = "--service a --service-port 1 ";
        assertEquals("", load(service, Map.of()).discovery().zone());
        assertEquals(
                "b", load(service + "--service-zone b", Map.of()).discovery().zone());
        assertEquals("a", only(service, Map.of("ROLLCALL_ZONE", "a")).zone());
        AgentConfig.Discovery both =
                load(service + "--zone a --service-zone b", Map.of()).discovery();
        assertEquals("a b", both.zone() + " " + both.services().get(0).zone());
        Path file =
                Files.writeString(dir.resolve("s.yaml"), "services: [{name: a, port: 1}, {name: b, port: 2, zone: b}]");
        assertEquals(
                List.of("a", "b"),
                load("--zone a --services-file " + file, Map.of()).discovery().services().stream()
                        .map(ServiceDefinition::zone)
                        .toList());
        assertEquals(
                "--zone: zone is too long: use at most 512 characters", refused("--zone " + "z".repeat(513), Map.of()));
    }

    @Test
    void parsesServiceVariables() throws ConfigException {
        ServiceDefinition service = only(
                "",
                Map.of(
                        "ROLLCALL_APP_NAME", "orders",
                        "ROLLCALL_APP_PORT", "8080",
                        "ROLLCALL_APP_ID", "o-1",
                        "ROLLCALL_APP_ADDRESS", "10.0.0.7",
                        "ROLLCALL_APP_TAGS", "blue, canary",
                        "ROLLCALL_APP_META", "version=7,team=x",
                        "ROLLCALL_APP_ZONE", "eu-1",
                        "ROLLCALL_APP_CHECK", "tcp://10.0.0.7:8080",
                        "ROLLCALL_APP_TTL", "30s"));
        assertEquals("o-1", service.id());
        assertEquals("10.0.0.7", service.address());
        assertEquals(List.of("blue", "canary"), service.tags());
        assertEquals(Map.of("version", "7", "team", "x"), service.meta());
        assertEquals("eu-1", service.zone());
        assertEquals(30, service.ttlSeconds());
        assertEquals(List.of(CheckDefinition.tcp("10.0.0.7:8080").build()), service.checks());
    }

    @Test
    void ignoresVariablesInjectedByKubernetes() throws ConfigException {
        Map<String, String> injected = Map.of(
                "ROLLCALL_SERVICE_HOST", "10.96.0.1",
                "ROLLCALL_SERVICE_PORT", "2379",
                "ROLLCALL_PORT", "tcp://10.96.0.1:2379",
                "ROLLCALL_APP_PORT", "tcp://10.96.0.2:80");
        assertEquals(List.of(), load("", injected).discovery().services());
        assertEquals(
                "--service: a service needs its port: add --service-port (or ROLLCALL_APP_PORT)",
                refused("--service orders", injected));
    }

    @Test
    void addressDefaultsToAdvertisedHost() throws ConfigException {
        String service = " --service orders --service-port 1";
        assertEquals(
                "10.0.0.1",
                only("--advertise-client-urls http://10.0.0.1:2379" + service, Map.of())
                        .address());
        assertNull(only("--join a:2379" + service, Map.of()).address());
        assertEquals(
                "10.0.0.2",
                only("--join a:2379 --advertise-client-urls http://10.0.0.2:2379" + service, Map.of())
                        .address());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--service-port 80|--service-port describes a service: name it with --service (or ROLLCALL_APP_NAME)",
                "--check tcp://a:1|--check describes a service: name it with --service (or ROLLCALL_APP_NAME)",
                "--service orders|--service: a service needs its port: add --service-port (or ROLLCALL_APP_PORT)",
                "--service a --service-port b=1 --service-port B=2|--service a: the port 'b' is named twice: give each port its own name",
                "--service a --service-port b=x|--service a: 'x' is not a port: write 8080 or grpc=9090",
                "--service a --service-port 1 --check-tag http://h/?a=b|--check-tag: a check with a tag has the form primary=http://127.0.0.1:8008/primary",
                "--service orders --service-port 0|--service-port: '0' is not a whole number from 1 to 65535",
                "--services-file=|--services-file: is empty: name a file or a directory",
                "--service orders --service-port 80 --check-rise 2|--check-rise: describes a check: add --check (or ROLLCALL_APP_CHECK)",
                "--service orders --service-port 80 --service-meta x|--service-meta: 'x' is not of the form key=value",
                "--service orders --service-port 80 --ttl 1500ms|--ttl: '1500ms' is not a whole number of seconds such as 10s",
                "--service orders --service-port 80 --ttl 1s|--service orders: ttl of 1s is out of range: use whole seconds from 2s to 24h",
                "--backup-keep 3|--backup-keep: describes backups: add --backup-dir (or ROLLCALL_BACKUP_DIR)",
                "--backup-dir b --backup-keep 0|--backup-keep: '0' is not a whole number from 1 to 10000",
                "--backup-dir b --backup-interval 0s|--backup-interval: '0s' is too short: at least 1s; for no backups, remove --backup-dir",
                "--backup-dir b --join a:1|--backup-dir contradicts --join: a client agent has no store; drop one of the two",
                "--services-file /nonexistent.yaml|--services-file: /nonexistent.yaml does not exist",
            })
    void errorsNameTheFix(String line, String message) {
        assertEquals(message, refused(line, Map.of()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--service or/ders --service-port 80", "--service orders --service-port 80 --check ftp://a"})
    void invalidServiceErrorsNameTheFlag(String line) {
        assertTrue(refused(line, Map.of()).startsWith("--"));
    }

    @Test
    void parsesServicesFile() throws Exception {
        AgentConfig config = file("""
                services:
                  - name: orders
                    port: 8080
                    id: o-1
                    address: 10.0.0.7
                    zone: eu-1
                    weight: 10
                    tags: [blue, "canary"]
                    meta: {version: 7, ok: true}
                    ttl: 5s
                    checks:
                      - http: http://10.0.0.7:8080/ok
                        interval: 500ms
                        rise: 1
                      - {tcp: "10.0.0.7:8080", timeout: 2s, fall: 4}
                  - {name: billing, port: 9090}
                """);
        assertEquals(2, config.discovery().services().size());
        ServiceDefinition orders = config.discovery().services().get(0);
        assertEquals(List.of("blue", "canary"), orders.tags());
        assertEquals(Map.of("version", "7", "ok", "true"), orders.meta());
        assertEquals(10, orders.weight());
        assertEquals(5, orders.ttlSeconds());
        assertEquals(Duration.ofMillis(500), orders.checks().get(0).interval());
        assertEquals(4, orders.checks().get(1).fall());
        assertNull(config.discovery().services().get(1).address());
    }

    @Test
    void emptyFileHasNoServices() throws Exception {
        assertEquals(List.of(), file("# nothing yet\n").discovery().services());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "service: []|line 1, column 1: unknown key 'service', known are services; for files of Consul, use --config-dir",
                "services: {a: 1}|line 1, column 11: services must be a list",
                "services: [{name: a, port: 1, prot: 2}]|line 1, column 31: unknown key 'prot', known are name, service, id, address, wan-address, port, ports, zone, weight, warm-up, tags, meta, ttl, checks",
                "services: [{name: a, port: 1, port: 2}]|line 1, column 31: 'port' is given twice",
                "services: [{port: 1}]|line 1, column 12: this service has no 'name'",
                "services: [{name: a}]|line 1, column 12: this service has no 'port'",
                "services: [{name: a, port: x}]|line 1, column 28: port: 'x' is not a whole number from 1 to 65535",
                "services: [{name: a, port: 1, checks: [{}]}]|line 1, column 40: a check needs exactly one of http, tcp, grpc, command, ttl, target",
                "services: [{name: a, port: 1, checks: [{http: h, tcp: t}]}]|line 1, column 40: a check needs exactly one of http, tcp, grpc, command, ttl, target",
                "services: [{name: a, port: 1, checks: [{tcp: 'a:1', every: 2s}]}]|line 1, column 53: unknown key 'every', known are http, tcp, grpc, command, ttl, target, id, name, notes, tag, deregister-after, initial-status, interval, timeout, rise, fall, tls, heartbeat, ca-file, tls-verify, method, headers, body, status, follow-redirects",
                "services: [{name: a, port: 1, checks: [{tcp: 'a:1', interval: 2}]}]|line 1, column 63: interval: '2' is not a time with a unit such as 500ms, 10s or 5m",
                "services: [{name: a, port: 1, ttl: 1s}]|line 1, column 12: ttl of 1s is out of range: use whole seconds from 2s to 24h",
                "services: [{name: a, port: 1, zone: []}]|line 1, column 37: zone needs a value",
                "services: [{name: a, port: 1}, {name: a, port: 1}]|line 1, column 32: service a is given twice as this host:1, first in line 1, column 12: give each instance an id of its own",
            })
    void fileErrorsNameLineAndColumn(String yaml, String message) {
        String line = assertThrows(ConfigException.class, () -> file(yaml)).line();
        assertEquals(message, line.replace("--services-file: ", "").replace(dir.resolve("s.yaml") + ": ", ""));
    }

    private static final String HTTPS = "--service a --service-port 1 --check https://a/ ";

    @Test
    void parsesTlsSettingsOfChecks() throws Exception {
        CheckTls verified = new CheckTls(CA_FILE, true);
        CheckTls unverified = new CheckTls(null, false);
        assertEquals(
                verified,
                only(HTTPS + "--check-ca-file " + CA_FILE, Map.of())
                        .checks()
                        .get(0)
                        .action()
                        .tls());
        assertEquals(
                unverified,
                only(HTTPS, Map.of("ROLLCALL_APP_CHECK_TLS_VERIFY", "false"))
                        .checks()
                        .get(0)
                        .action()
                        .tls());
        AgentConfig config = file("""
                services:
                  - name: a
                    port: 1
                    checks:
                      - {http: "https://a/", ca-file: %s}
                      - {http: "https://a/", tls-verify: false}
                """.formatted(CA_FILE));
        assertEquals(
                List.of(verified, unverified),
                config.discovery().services().get(0).checks().stream()
                        .map(check -> check.action().tls())
                        .toList());
    }

    @Test
    void parsesAllKindsOfChecks() throws Exception {
        AgentConfig config = file("""
                services:
                  - name: a
                    port: 1
                    checks:
                      - {http: "http://a/", method: post, headers: {X-Token: secret}, body: b, status: "200,204"}
                      - {tcp: "a:1", tls: true, tls-verify: false}
                      - {grpc: "a:1/orders", id: g, name: n, notes: o}
                      - {command: [sh, -c, "exit 0"], timeout: 5s}
                      - {command: "df -h /"}
                      - {ttl: 30s, deregister-after: 2m}
                  - {name: b, port: 2, checks: []}
                """);
        List<CheckDefinition> checks = config.discovery().services().get(0).checks();
        HostPort target = new HostPort("a", 1);
        assertEquals(
                List.of(
                        new CheckAction.Http(
                                "http://a/",
                                "POST",
                                Map.of("X-Token", List.of("secret")),
                                "b",
                                StatusCodes.parse("200,204"),
                                false,
                                null),
                        new CheckAction.Tcp(target, new CheckTls(null, false)),
                        new CheckAction.Grpc(target, "orders", null),
                        new CheckAction.Command(List.of("sh", "-c", "exit 0")),
                        new CheckAction.Command(List.of("df", "-h", "/")),
                        new CheckAction.Ttl(Duration.ofSeconds(30))),
                checks.stream().map(CheckDefinition::action).toList());
        assertEquals(Duration.ofSeconds(5), checks.get(3).timeout());
        assertEquals(Duration.ofSeconds(10), checks.get(4).timeout());
        assertEquals(Duration.ofMinutes(2), checks.get(5).deregisterAfter());
        assertEquals(
                List.of(), config.discovery().services().get(1).at("10.0.0.7").checks());
    }

    @Test
    void refusesOptionsOfOtherChecks() {
        assertCheckRefused("{ttl: 30s, method: GET}", "'method' does not apply to a ttl check");
        assertCheckRefused("{tcp: 'a:1', http: 'http://a/'}", "exactly one of http, tcp, grpc, command, ttl, target");
        assertCheckRefused("{tcp: 'a:1', deregister-after: 1s}", "use 1m to 87600h");
        assertCheckRefused("{http: 'http://a/', status: 20}", "check status '20' is not valid");
    }

    private void assertCheckRefused(String check, String expected) {
        String yaml = "services: [{name: a, port: 1, checks: [" + check + "]}]";
        String line = assertThrows(ConfigException.class, () -> file(yaml)).line();
        assertTrue(line.contains("line 1, column ") && line.contains(expected), line);
    }

    @Test
    void flagsDescribeSeveralChecks() throws ConfigException {
        List<CheckDefinition> checks = only(
                        "--service a --service-port 1 --check http://a/ --check grpcs://a:1/s --check ttl:30s"
                                + " --check-status 204 --check-header X-Token:secret --check-tls-verify false",
                        Map.of())
                .checks();
        assertEquals(
                List.of(
                        new CheckAction.Http(
                                "http://a/",
                                "GET",
                                Map.of("X-Token", List.of("secret")),
                                "",
                                StatusCodes.parse("204"),
                                false,
                                null),
                        new CheckAction.Grpc(new HostPort("a", 1), "s", new CheckTls(null, false)),
                        new CheckAction.Ttl(Duration.ofSeconds(30))),
                checks.stream().map(CheckDefinition::action).toList());
    }

    @Test
    void refusesInvalidTlsSettings() throws Exception {
        Path noPem = Files.writeString(dir.resolve("no.pem"), "certificate");
        Path damaged = Files.writeString(
                dir.resolve("damaged.pem"), "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        assertRefused("--check-ca-file /nonexistent", "--check-ca-file: /nonexistent does not exist");
        assertRefused("--check-ca-file " + dir, "--check-ca-file: " + dir + " cannot be read");
        assertRefused("--check-ca-file " + noPem, "there is no PEM certificate in it");
        assertRefused("--check-ca-file " + damaged, "certificate 1 cannot be read");
        assertRefused("--check-tls-verify x", "--check-tls-verify: 'x' is neither true nor false");
        assertRefused("--check-tls-verify false --check-ca-file " + CA_FILE, "contradict each other");
        for (String flags :
                List.of("--check http://a/ --check-ca-file " + CA_FILE, "--check tcp://a:1 --check-tls-verify false")) {
            String plain = refused("--service a --service-port 1 " + flags, Map.of());
            assertTrue(plain.contains("does not use TLS"), plain);
        }
        String yaml = "services: [{name: a, port: 1, checks: [{http: 'https://a/', ca-file: /nonexistent}]}]";
        String line = assertThrows(ConfigException.class, () -> file(yaml)).line();
        assertTrue(line.contains("line 1, column 70: ca-file: /nonexistent does not exist"), line);
    }

    private static void assertRefused(String flags, String expected) {
        String line = refused(HTTPS + flags, Map.of());
        assertTrue(line.contains(expected), line);
    }

    @Test
    void syntaxErrorsNameLineAndColumn() {
        String line = assertThrows(ConfigException.class, () -> file("services:\n  - {name: a\n"))
                .line();
        assertTrue(line.contains("line 3, column 1: not YAML"), line);
        assertTrue(line.endsWith("in the value that starts at line 2, column 5"), line);
    }

    private AgentConfig file(String yaml) throws Exception {
        Path file = Files.writeString(dir.resolve("s.yaml"), yaml);
        return load("--services-file " + file, Map.of());
    }

    private static ServiceDefinition only(String line, Map<String, String> environment) throws ConfigException {
        List<ServiceDefinition> services = load(line, environment).discovery().services();
        assertEquals(1, services.size());
        return services.get(0);
    }

    private static AgentConfig load(String line, Map<String, String> environment) throws ConfigException {
        String[] args = line.isBlank() ? new String[0] : line.strip().split(" ", -1);
        return ConfigLoader.load(args, environment);
    }

    private static String refused(String line, Map<String, String> environment) {
        return assertThrows(ConfigException.class, () -> load(line, environment))
                .line();
    }
}

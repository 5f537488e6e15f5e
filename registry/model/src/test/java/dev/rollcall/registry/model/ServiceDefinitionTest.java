package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ServiceDefinitionTest {
    @Test
    void setsDefaults() {
        ServiceDefinition definition =
                ServiceDefinition.named("orders").port(8080).build().at("10.0.0.7");
        assertEquals("orders-10-0-0-7-8080", definition.id());
        assertEquals("10.0.0.7", definition.address());
        assertEquals(100, definition.weight());
        assertEquals(10, definition.ttlSeconds());
        assertEquals("", definition.zone());
        assertEquals(
                List.of(CheckDefinition.tcp("10.0.0.7:8080")
                        .id("service:orders-10-0-0-7-8080")
                        .build()),
                definition.checks());
        CheckDefinition check = definition.checks().get(0);
        assertEquals(Duration.ofSeconds(2), check.interval());
        assertEquals(Duration.ofSeconds(1), check.timeout());
        assertEquals(2, check.rise());
        assertEquals(3, check.fall());
    }

    @Test
    void consulsWarningDoesNotApplyToACommandInAContainer() {
        for (String line : List.of(
                "docker~exec~db~true",
                "/usr/bin/docker~container~exec~db~true",
                "sudo~podman~exec~db~true",
                "sh~-c~cd /srv&&docker compose exec db true")) {
            assertFalse(
                    CheckAction.Command.ofConsul(List.of(line.split("~", -1))).oneIsWarning(), line);
        }
        for (String line : List.of("check_disk", "sh~-c~exec check_docker", "docker~info")) {
            assertTrue(
                    CheckAction.Command.ofConsul(List.of(line.split("~", -1))).oneIsWarning(), line);
        }
    }

    @Test
    void aSavedCommandKeepsTheMeaningOfItsOrigin() {
        CheckDefinition own = CheckDefinition.of(new CheckAction.Command(List.of("check_disk")))
                .build();
        CheckDefinition.Builder likeConsul =
                own.toBuilder().name("disk").rise(1).fall(1).initialStatus(Status.CRITICAL);
        CheckDefinition strict = likeConsul.build();
        CheckDefinition ofConsul = likeConsul
                .action(CheckAction.Command.ofConsul(List.of("check_disk")))
                .build();
        CheckDefinition inDocker = likeConsul
                .action(CheckAction.Command.ofConsul(List.of("docker", "exec", "c", "true")))
                .build();
        for (CheckDefinition check : List.of(own, strict, ofConsul, inDocker)) {
            assertEquals(check, DefinitionJson.decodeCheck(DefinitionJson.encode(check)));
        }
        for (CheckDefinition check : List.of(own, ofConsul, inDocker)) {
            JsonObject withoutField = DefinitionJson.encode(check);
            withoutField.getJsonObject("command").remove("oneIsWarning");
            assertEquals(check, DefinitionJson.decodeCheck(withoutField));
        }
        ServiceDefinition service = ServiceDefinition.named("db")
                .id("a")
                .port(1)
                .check(strict)
                .build()
                .withCheckIds();
        JsonObject saved = DefinitionJson.encode(service);
        saved.getJsonArray("checks").getJsonObject(0).getJsonObject("command").remove("oneIsWarning");
        assertEquals(service, DefinitionJson.decode(saved));
    }

    @Test
    void keepsExplicitValues() {
        ServiceDefinition definition = ServiceDefinition.named("orders")
                .port(8080)
                .id("orders-1")
                .address("::1")
                .check(CheckDefinition.of(CheckAction.Http.get("http://localhost:8080/health"))
                        .build())
                .build()
                .at("10.0.0.7");
        assertEquals("orders-1", definition.id());
        assertEquals("::1", definition.address());
        assertEquals(1, definition.checks().size());
    }

    @Test
    void derivesDefaultIdsThatAreDnsLabels() {
        ServiceDefinition ipv6 =
                ServiceDefinition.named("orders").port(80).build().at("fe80::1%eth0");
        assertEquals("orders-fe80--1-eth0-80", ipv6.id());
        assertEquals(
                List.of(CheckDefinition.tcp("[fe80::1%eth0]:80")
                        .id("service:orders-fe80--1-eth0-80")
                        .build()),
                ipv6.checks());
        ServiceDefinition longName =
                ServiceDefinition.named("a".repeat(50)).port(80).build().at("host-1.example.com");
        assertEquals("a".repeat(50) + "-host-1-examp", longName.id());
        ServiceDefinition truncatedAtDash =
                ServiceDefinition.named("a".repeat(54)).port(80).build().at("host-12.example.com");
        assertEquals("a".repeat(54) + "-host-12", truncatedAtDash.id());
    }

    @Test
    void acceptsHostNamesThatResolversAccept() {
        for (String url : List.of(
                "http://my_app_1:8080/health?x=1",
                "https://my_app_1",
                "http://4f5e6d7c8b9a:80/",
                "http://n1.1st/x",
                "http://N1.:80",
                "http://[::1]:80/a%20b")) {
            assertEquals(url, CheckAction.parse(url).target());
        }
        assertEquals(
                "http://xn--mnchen-3ya.example/münchen",
                CheckAction.parse("http://münchen.example/münchen").target());
        assertEquals("https://n1/", CheckAction.parse("HTTPS://n1/").target());
        assertEquals("my_app_1:80", CheckAction.parse("tcp://my_app_1:80").target());
        assertEquals(
                "[fe80::1%eth0]:80",
                CheckAction.parse("tcp://[fe80::1%25eth0]:80").target());
        for (String url :
                List.of("http://", "http://:0", "http://a b/", "http://a/b c", "http://me@", "http://a:70000")) {
            assertThrows(InvalidServiceException.class, () -> CheckAction.parse(url), url);
        }
        ServiceDefinition service =
                ServiceDefinition.named("orders").port(80).address("my_app_1").build();
        assertEquals("orders-my-app-1-80", service.at("").id());
        assertEquals(
                "xn--mnchen-3ya.example",
                ServiceDefinition.named("orders")
                        .port(80)
                        .address("münchen.example")
                        .build()
                        .address());
    }

    @Test
    void acceptsWhatUsersOfConsulRegister() {
        ServiceDefinition.Builder service = ServiceDefinition.named("web").port(80);
        for (int i = 0; i < 100; i++) {
            service.tag("traefik.http.routers.r" + i + ".rule=" + "x".repeat(600));
            service.check(CheckDefinition.tcp("db:" + (i + 1)).build());
        }
        assertEquals(100, service.build().at("h").checks().size());
    }

    @Test
    void rejectsInvalidDefinitions() {
        assertRejected(
                "service name 'Orders' is not a DNS label: use 1 to 63 of a-z, 0-9 and '-', not starting or ending with '-'",
                () -> ServiceDefinition.named("Orders").port(1).build());
        assertRejected("service port 0 is out of range: use 1 to 65535", builder -> builder.port(0));
        assertRejected("service port 65536 is out of range: use 1 to 65535", builder -> builder.port(65536));
        assertRejected(
                "ttl of 1s is out of range: use whole seconds from 2s to 24h",
                builder -> builder.ttl(Duration.ofSeconds(1)));
        assertRejected("ttl of 2500ms is not whole seconds", builder -> builder.ttl(Duration.ofMillis(2500)));
        assertRejected(
                "weight 0 is out of range: use 1 to 65535 (to stop traffic, drain the service)",
                builder -> builder.weight(0));
        assertRejected(
                "tags and metadata have 98305 characters: use at most 98304 together",
                builder -> builder.tag("t".repeat(98_303)).meta("k", "v"));
        assertRejected("a tag must not be empty", builder -> builder.tag(""));
        assertRejected(
                "metadata value of k is too long: use at most 512 characters",
                builder -> builder.meta("k", "v".repeat(513)));
        assertRejected(
                "service address 'http://x' is neither a host name nor an IP address (no scheme, no port, no brackets)",
                builder -> builder.address("http://x"));
        assertRejected(
                "service address '10.0.0.7:80' must be given without a port",
                builder -> builder.address("10.0.0.7:80"));
    }

    @Test
    void parsesOrRejectsChecks() {
        assertEquals(CheckAction.Type.TCP, CheckAction.parse("tcp://db:5432").type());
        assertEquals("[::1]:80", CheckAction.parse("tcp://[::1]:80").target());
        assertEquals(
                CheckAction.Type.HTTP, CheckAction.parse("https://db/x?y=1").type());
        assertRejected(
                "check 'ftp://x' is not valid: use http://host:port/path, https://.., tcp://host:port, tls://host:port,"
                        + " grpc://host:port/service or grpcs://..",
                () -> CheckAction.parse("ftp://x"));
        assertRejected("'db' is not host:port: the port is missing", () -> CheckAction.parse("tcp://db"));
        assertRejected("'db:x' is not host:port: the port must be a number", () -> CheckAction.parse("tcp://db:x"));
        assertRejected(
                "check rise 0 is out of range: use 1 to 100000",
                () -> CheckDefinition.tcp("db:1").rise(0).build());
        assertRejected(
                "check interval of 1ms is out of range: use 10ms to 720h",
                () -> CheckDefinition.tcp("db:1").interval(Duration.ofMillis(1)).build());
    }

    private static void assertRejected(String message, UnaryOperator<ServiceDefinition.Builder> invalidValue) {
        assertRejected(
                message,
                () -> invalidValue
                        .apply(ServiceDefinition.named("orders").port(80))
                        .build());
    }

    private static void assertRejected(String message, Runnable invalidValue) {
        assertEquals(
                message,
                assertThrows(InvalidServiceException.class, invalidValue::run).getMessage());
    }
}

package dev.rollcall.agent.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Real clients read the output in {@code XdsClientsIT}. */
class XdsCommandTest {
    private static String run(int exit, String line) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        assertEquals(exit, Commands.run(List.of(("xds bootstrap " + line).split(" ", -1)), Map.of(), out, out), line);
        return bytes.toString(StandardCharsets.UTF_8);
    }

    @Test
    void textStaysText() {
        JsonObject file = new JsonObject(run(0, "grpc --zone a\"b\\ --endpoints [::1]:2379,n2:2379"));
        assertEquals(
                "a\"b\\", file.getJsonObject("node").getJsonObject("locality").getString("zone"));
        assertEquals(
                "[::1]:2379", file.getJsonArray("xds_servers").getJsonObject(0).getString("server_uri"));
        assertEquals(2, file.getJsonArray("xds_servers").size());
    }

    @Test
    void hasTheLocalityThatNodeJsNeeds() {
        assertEquals(
                new JsonObject(),
                new JsonObject(run(0, "grpc")).getJsonObject("node").getJsonObject("locality"));
    }

    @Test
    void opensAllServicesToOtherHostsOnlyOnRequest() {
        assertTrue(run(2, "envoy --listen 0.0.0.0:80").contains("--service"));
        assertTrue(run(2, "envoy --service web --all-services").contains("either"));
        assertTrue(run(0, "envoy --listen 0.0.0.0:80 --service web").contains("web"));
        assertTrue(run(0, "envoy --listen 0.0.0.0:80 --all-services").contains("cds_config"));
    }

    @Test
    void refusesWhatTheClientWouldRejectOrIgnore() {
        Map.of(
                        "envoy --listen localhost:80",
                        "needs an IP address",
                        "envoy --admin 127.0.0.1",
                        "--admin",
                        "envoy --service web,web=grpc",
                        "twice",
                        "envoy --service web=ftp",
                        "=grpc",
                        "envoy --admin 127.0.0.1:8000",
                        "another port",
                        "grpc --insecure-skip-tls-verify",
                        "use --cacert",
                        "grpc --cacert ca.crt --endpoints http://n1:2379",
                        "https://",
                        "nginx",
                        "nginx")
                .forEach((line, error) -> assertTrue(run(2, line).contains(error), line));
    }
}

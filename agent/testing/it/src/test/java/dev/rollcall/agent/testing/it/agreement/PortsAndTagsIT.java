package dev.rollcall.agent.testing.it.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.client.Instance;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Registers named ports and checks with tags in each way, and reads them through both APIs. */
class PortsAndTagsIT {
    private static final String PORTS = "'ports':{'http':1,'grpc':2}";
    private static final String CONSUL_PORTS =
            "[{'Name':'http','Port':1,'Default':true},{'Name':'grpc','Port':2,'Default':false}]";

    @SuppressWarnings("NullAway.Init")
    private static Host host;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        AgentProcess agent = AgentProcess.singleVoter("n1", directory);
        host = new Host(directory, agent, agent.clientPort());
        Files.writeString(host.directory.resolve("consul/a.hcl"), """
        service {
          name = "hcl"
          ports = [{name = "http", port = 1, default = true}, {name = "grpc", port = 2}]
        }
        """);
        agent.start();
        new AgentMonitor(host.port).awaitReady();
    }

    @AfterAll
    static void close() {
        host.close();
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static JsonObject instance(String target) {
        String path = "/v1/services/" + target + "?all=true";
        Await.until(
                target + " is listed",
                () -> !host.get(path).getJsonArray("instances").isEmpty());
        return host.get(path).getJsonArray("instances").getJsonObject(0);
    }

    private static JsonObject first(String path) {
        return new JsonArray(host.send("GET " + path)).getJsonObject(0);
    }

    @Test
    void allWritersGiveTheSamePorts() throws IOException {
        host.send(json("PUT /v1/services/api/instances/api {'checks':[],'port':'http'," + PORTS + "}"));
        host.send(json(
                "POST /v1/external {'service':'external','address':'127.0.0.1','checks':[],'port':1," + PORTS + "}"));
        host.send(json("PUT /v1/agent/service/register {'Name':'agent','Ports':" + CONSUL_PORTS + "}"));
        host.send(json(
                "PUT /v1/catalog/register {'Node':'x','Address':'127.0.0.1','Service':{'Service':'catalog','Ports':"
                        + CONSUL_PORTS + "}}"));
        host.command("register", "register", "--address=127.0.0.1", "--port=http=1", "--port=GRPC=2", "--check=none");
        host.library.register(Instance.of("library", 1)
                .withPort("http", 1)
                .withPort("grpc", 2)
                .withTtl(Duration.ofMinutes(1))
                .withDrainDelay(Duration.ZERO));
        String run = "run " + host.endpoints()
                + " --service=run --service-port http=1 --service-port grpc=2 --check=ttl:1m --ttl=1m -- cat";
        host.onClose(new RunningCommand(host.directory, List.of(run.split(" ")))::close);

        JsonArray expected = new JsonArray(json(CONSUL_PORTS));
        for (String name : List.of("api", "external", "agent", "catalog", "hcl", "register", "library", "run")) {
            assertEquals(1, instance(name).getInteger("port"), name);
            assertEquals(2, instance(name + ":grpc").getInteger("port"), name);
            assertEquals(expected, first("/v1/catalog/service/" + name).getValue("ServicePorts"), name);
            assertEquals(
                    expected,
                    first("/v1/health/service/" + name).getJsonObject("Service").getValue("Ports"),
                    name);
        }
    }

    @Test
    void consulSeesAHealthyStandbyAndCanWriteItBack() {
        String agent = "http://127.0.0.1:" + host.port;
        String body = json(
                "'address':'127.0.0.1','port':%d,%s,'checks':[{'http':'%s/missing','tag':'primary'},{'http':'%s/version','tag':'replica','timeout':'1m'}]}"
                        .formatted(host.port, PORTS, agent, agent));
        host.send("PUT /v1/services/db/instances/d1 {" + body);
        String override = " /v1/services/db/instances/d1/override";
        var refused = new Callers(null).send(Who.LOCAL, host.port, json("POST" + override + " {'tags':['primary']}"));
        assertEquals(400, refused.statusCode());
        assertTrue(refused.body().contains("a check decides the tag primary"));
        host.send(json("POST /v1/external {'service':'rds',") + body);
        host.command(
                "register",
                "cli",
                "--address=127.0.0.1",
                "--port=" + host.port,
                "--check-tag=replica=" + agent + "/version");
        for (String name : List.of("db", "rds", "cli")) {
            Await.until(
                    name + " passes",
                    () -> host.send("GET /v1/health/service/" + name + "?passing")
                            .contains("replica"));
        }

        JsonObject read = host.get("/v1/agent/service/d1");
        host.send("PUT /v1/agent/service/register " + read);
        read.remove("Ports");
        host.send("PUT /v1/agent/service/register " + read);
        JsonObject entry = first("/v1/health/service/rds");
        entry.getJsonObject("Service").remove("Ports");
        host.send("PUT /v1/catalog/register "
                + entry.put("Node", entry.getJsonObject("Node").getString("Node"))
                        .put("Address", "127.0.0.1"));

        for (String name : List.of("db", "rds")) {
            JsonObject instance = instance("replica." + name);
            assertEquals(JsonArray.of("replica"), instance.getValue("tags"), name);
            assertEquals(JsonArray.of("primary", "replica"), instance.getValue("checkTags"), name);
            assertEquals(JsonObject.of("http", 1, "grpc", 2), instance.getValue("ports"), name);
        }
        assertFalse(host.agent.log().contains("/missing of db/d1 failed"), host.agent::log);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        'ports':{'a':1,'a':2} | twice
        'ports':{'a':1,'A':2} | twice
        'ports':{'80':80}     | starting with a letter
        'ports':{'a':0}       | 65535
        'ports':[80]          | ports
        'ports':{}            | port
        'port':1,'checks':[{'http':'http://:1','tag':''}]               | needs a value
        'port':1,'tags':['A'],'checks':[{'http':'http://:1','tag':'a'}] | a check decides the tag
        """)
    void badInputIsRefused(String fields, String error) {
        for (String start : List.of("PUT /v1/services/bad/instances/a {", "POST /v1/external {'service':'bad',")) {
            HttpResponse<String> response =
                    host.callers.send(Who.LOCAL, host.port, json(start + "'address':'127.0.0.1'," + fields + "}"));
            assertEquals(400, response.statusCode(), response.body());
            assertTrue(response.body().contains(error), response.body());
        }
    }
}

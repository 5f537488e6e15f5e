package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the commands with targets and splits. */
class RoutingCommandsIT {
    private static final Callers CALLERS = new Callers(null);

    @SuppressWarnings("NullAway.Init")
    private static DnsAgent agent;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        agent = new DnsAgent(directory, Map.of());
        agent.put(DnsAgent.instance("web", "w1", "127.0.0.1", 80).put("ports", JsonObject.of("http", 80, "grpc", 90)));
        agent.put("web", "w2", "127.0.0.2", 80, "canary");
        agent.put("web", "w3", "127.0.0.3", 80, "v=2");
        for (String tag : new String[] {"primary", "standby"}) {
            CALLERS.send(
                    Who.LOCAL,
                    agent.clientPort(),
                    "PUT /v1/agent/service/register {\"Name\":\"db\",\"ID\":\"%1$s\",\"Port\":1,\"Tags\":[\"%1$s\"]}"
                            .formatted(tag));
        }
        await("history db", "primary");
        await("history db", "standby");
    }

    @AfterAll
    static void stop() {
        agent.close();
    }

    @Test
    void setsShowsAndEndsASplit() {
        prints(0, "split web", "web has no split");
        prints(0, "split web canary=10% v=2=0", "canary +10% +1 +10%\nv=2 +0% +1 +0%\n\\(others\\) +90% +1 +90%");
        assertEquals("""
                ID  ADDRESS       STATUS   ZONE  WEIGHT  TAGS    SHARE  PORTS            META
                w1  127.0.0.1:80  passing  eu-a  100     -       90%    grpc=90,http=80  version=1
                w2  127.0.0.2:80  passing  eu-a  100     canary  10%    -                version=1
                w3  127.0.0.3:80  passing  eu-a  100     v=2     0%     -                version=1
                w3: no traffic: the split gives 0 % to the tag v=2
                """, run("instances web").output());
        await("services", "canary=10,v=2=0");
        prints(0, "split", "^SERVICE +SPLIT\nweb +canary=10,v=2=0\n$");
        prints(0, "split --json", "\"split\":\\{\"canary\":10");
        assertEquals(
                3,
                new JsonObject(run("split web --json").output())
                        .getJsonArray("parts")
                        .size());
        prints(0, "split web later=5 --force", "no endpoints for the tag later");
        await("history web", "later=5");
        prints(0, "split web --reset", "web has no split");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "2|split web canary|is not TAG=PERCENT",
                "2|split web canary=0.5|whole number",
                "2|split web canary=101|use 0 to 100",
                "2|split web a=60 b=60|add up to 120",
                "2|split web a=1 a=2|twice",
                "2|split web a=1 --reset|takes no shares",
                "2|split web --force|needs shares",
                "2|split --reset|name the service",
                "2|split canary=10|name the service",
                "1|split web canery=10|no instance has the tag.*--force",
                "1|split primary.db a=1 --force|is a part of the service db",
                "1|split db?tag= a=1 --force|is a part of the service db",
                "1|drain primary.db|is a part of the service db",
                "1|drain primary.db --reason=x|is a part of the service db",
                "1|drain primary.db/standby|is a part of the service db",
                "1|set primary.db/standby --weight=1|is a part of the service db",
                "1|deregister primary.db|is a part of the service db",
                "1|services confirm primary.db|is a part of the service db",
                "1|instances db?zoen=a|zoen",
                "1|instances none.db|no instance of 'none.db'",
                "1|checks primary.db/standby|no instance"
            })
    void refuses(int exitCode, String line, String message) {
        prints(exitCode, line, message);
    }

    @Test
    void readsSubsets() {
        for (String command : new String[] {"instances", "checks", "history"}) {
            assertFalse(prints(0, command + " primary.db", "primary-").contains("standby"), command);
        }
        prints(0, "checks db?tag=primary primary", "no checks");
        prints(0, "instances web:grpc", "127.0.0.1:90 .* 100%");
        prints(0, "consumers primary.db", "all of db");
    }

    @Test
    void aCheckWithATagIsNoFailure() {
        String url = "http://127.0.0.1:" + agent.clientPort() + "/missing";
        prints(
                0,
                "register pg --address=127.0.0.1 --port=" + URI.create(url).getPort() + " --check-tag=primary=" + url,
                "is registered");
        await("checks pg", "does not set the tag primary");
        await("instances pg", "passing");
        assertFalse(prints(0, "instances pg", "passing").contains("check"));
    }

    @Test
    void templatesTakeTargets(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("t.ftl"), """
                ${service('primary.db')?size} ${resolved('web:grpc')[0].port} ${service('web?zone=x')?size}
                <#list service('web') as i>${i.ports.grpc!0} </#list>
                """);
        prints(0, "template --once " + file, "^1 90 0\n90 0 0 ");
        Files.writeString(file, "${service('web?zoen=x')?size}");
        prints(1, "template --once " + file, "t.ftl:1: .*zoen");
    }

    @Test
    void reportsRulesThatCannotBeRead() {
        String key = "rollcall/instances/db/.rules";
        run("kv put " + key + " broken");
        try {
            for (String line : new String[] {"services", "instances db", "split", "split db", "doctor"}) {
                await(line, "the rules of db are ignored");
            }
        } finally {
            prints(0, "split db --reset", "^db has no split\n$");
        }
    }

    private static String prints(int exitCode, String line, String pattern) {
        AgentProcess.Result result = run(line);
        assertEquals(exitCode, result.exitCode(), result::output);
        assertTrue(Pattern.compile(pattern).matcher(result.output()).find(), result::output);
        return result.output();
    }

    private static void await(String line, String text) {
        Await.until(line + " prints " + text, () -> run(line).output().contains(text));
    }

    private static AgentProcess.Result run(String line) {
        return CALLERS.run(agent.clientPort(), (line + " --endpoints=127.0.0.1:" + agent.clientPort()).split(" "));
    }
}

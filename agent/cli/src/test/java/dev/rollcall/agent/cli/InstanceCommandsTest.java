package dev.rollcall.agent.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the requests and the output of the commands for instances, against a server with fixed responses. */
class InstanceCommandsTest {
    private static final String INSTANCE = "{'id':'o-1','address':'h','port':1,'status':'draining','weight':5}";

    private final Map<String, String> responses = new ConcurrentHashMap<>();
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private HttpServer agent;

    @BeforeEach
    void startAgent() throws IOException {
        agent = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        responses.put("GET /version", "{'rollcall':'0.2.0'}");
        agent.createContext("/", exchange -> {
            String request = exchange.getRequestMethod() + " " + exchange.getRequestURI();
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            if (!request.startsWith("GET")) {
                changes.add((request + " " + body).strip().replace('"', '\''));
            }
            String response = responses.getOrDefault(request, "{'detail':'not here'}");
            byte[] bytes = response.replace('\'', '"').getBytes(UTF_8);
            exchange.sendResponseHeaders(responses.containsKey(request) ? 200 : 404, bytes.length);
            exchange.getResponseBody().write(bytes);
            exchange.close();
        });
        agent.start();
    }

    @AfterEach
    void stopAgent() {
        agent.stop(0);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "register db --address h --port 1 --meta v|is not KEY=VALUE",
                "register db --address h --port 1 --meta v=1 --meta v=2|is given twice",
                "register db --address h --port 1 --check none --check-interval 1s|need a check",
                "register db --address h --port 1 --check none --check tcp://h:1|excludes other checks",
                "deregister db/|is not the name of a service or the ID",
                "deregister db ..|is not the name of a service or the ID",
                "drain orders --id=|is not the name of a service or the ID",
                "drain orders/o-1 --id o-2|name the instance once",
                "drain orders/o-1 --until-restart|--until-restart takes no ID",
                "handover --undo --for 1m|--undo takes no --for",
                "drain --id o-1|needs the name of the service",
                "drain orders/o-1 --undo --for 1h|--undo takes no",
                "drain orders/o-1 --for 1h --until 18:00|contradict each other",
                "drain orders/o-1 --until tomorrow|is not a time",
                "set orders --weight 1|name an instance",
                "set orders o-1|give --weight, --tag or --undo",
                "set orders o-1 --undo --weight 1|--undo takes no other change",
                "set orders o-1 --tag a --no-tags|contradict each other",
                "protect --below 50%|name the service",
                "protect --undo|name the service",
                "protect web --below 50% --undo|only one of",
                "protect web --below 0%|from 1% to 100%",
                "protect web --below 101%|from 1% to 100%",
                "protect web --below 2|from 1% to 100%",
                "protect web --below 12.5%|from 1% to 100%",
                "doctor --if-lost=|needs the name of a zone",
                "doctor --if-lost ,|needs the name of a zone",
                "doctor --if-lost a --upgrading|different examinations",
                "doctor --if-lost a --voter-zone n1=|needs a zone for each name",
                "doctor --voter-zone n1=a|needs --if-lost",
                "kv del  --prefix|add --force",
                "kv get k --rev -1|must not be negative",
                "member add a,b --peer-urls http://127.0.0.1:1|choose one without",
                "services --token t --user a:b|use one of them",
                "services --user a:b --password c|no other password",
                "services --password c|needs a --user",
                "instances @pom.xml|give its arguments directly",
                "consumers orders/o-1|not for an instance"
            })
    void refusesInvalidArgumentsWithoutRequest(String line, String message) {
        assertTrue(run(2, line).contains(message), () -> output.toString(UTF_8));
        assertEquals(List.of(), changes);
    }

    @Test
    void setsAndRemovesTheRuleThatKeepsFailingInstances() {
        responses.put("PUT /v1/services/web/protect", "{'below':100,'healthy':1,'critical':2,'kept':2}");
        responses.put("DELETE /v1/services/web/protect", "{'below':0}");
        String text = run(0, "protect web --below 100%");
        assertTrue(text.matches("(?s).*\nweb +100% +1 +2 +2\n"), text);
        assertEquals("web keeps no failing instances\n", run(0, "protect web --undo"));
        assertEquals(List.of("PUT /v1/services/web/protect {'below':100}", "DELETE /v1/services/web/protect"), changes);
    }

    @Test
    void registerChecksThePortUnlessToldOtherwise() {
        responses.put("POST /v1/external", "{'service':'db','id':'db-1','status':'starting'}");
        run(0, "register db --address h --port 1 --check-interval 1s");
        run(0, "register db --address h --port 1 --check none");
        String start = "POST /v1/external {'service':'db','address':'h','port':1,'checks':[";
        assertEquals(List.of(start + "{'target':'tcp://:1','interval':'1s'}]}", start + "]}"), changes);
    }

    @Test
    void instancesSayWhyTheyAreKeptAndWhetherTheyFlap() {
        responses.put(
                "GET /v1/services/web?all=true",
                "{'service':'web','instances':[{'id':'w-1','status':'critical','share':50,'kept':'few pass'},"
                        + "{'id':'w-2','status':'passing','share':50,'unconfirmed':'agent-missing'}]}");
        String text = run(0, "instances web");
        assertTrue(text.contains("w-1: gets traffic by 'rollcall protect': few pass"), text);
        assertTrue(text.contains("unconfirmed (agent-missing): its agent is missing"), text);
        responses.put(
                "GET /v1/services/web/history?since=1h&limit=1000",
                "{'events':[{'instance':'w-2','event':'critical','count':9,'time':'" + Instant.now() + "'}]}");
        text = run(0, "instances web");
        assertTrue(text.contains("w-2: flapping: its status changed 9 times") && !text.contains("w-1: flap"), text);
    }

    @Test
    void failedForecastIsNoAllClear() {
        assertTrue(run(1, "doctor --if-lost a").contains("404"), () -> output.toString(UTF_8));
    }

    @Test
    void sendsOnlyGivenFields() {
        String override = "/v1/services/orders/instances/o-1/override";
        responses.put("POST /v1/external", "{'service':'db','id':'db-1','status':'starting'}");
        responses.put("POST " + override, INSTANCE);
        responses.put("DELETE " + override + "?reason=a%26b", INSTANCE);
        assertEquals(
                "db/db-1 is registered, status starting\n",
                run(0, "register db --address h --port 1 --meta q=a=b --check tcp://h:1 --check-timeout 2s"));
        run(0, "set orders o-1 --no-tags --until 2030-01-01T12:00:00+02:00");
        run(0, "drain orders/o-1 --undo --reason done");
        run(0, "set orders/o-1 --undo --reason a&b");
        assertEquals(
                List.of(
                        "POST /v1/external {'service':'db','address':'h','port':1,'meta':{'q':'a=b'},"
                                + "'checks':[{'target':'tcp://h:1','timeout':'2s'}]}",
                        "POST " + override + " {'until':'2030-01-01T10:00:00Z','tags':[]}",
                        "POST " + override + " {'reason':'done','drain':false}",
                        "DELETE " + override + "?reason=a%26b"),
                changes);
    }

    @Test
    void drainsOwnInstancesWithReasonAndWaitsOnce() {
        responses.put(
                "GET /v1/agent",
                "{'services':[{'service':'a','id':'1'},{'service':'b','id':'2'},{'service':'a','id':'3'}]}");
        responses.put("POST /v1/services/a/instances/1/override", INSTANCE);
        responses.put("POST /v1/services/a/instances/3/override?wait=true", INSTANCE);
        run(0, "drain a --reason disk --wait");
        assertEquals(2, changes.size());
        assertTrue(run(1, "drain --reason disk").endsWith("not here; already changed: [a/1]\n"));
        assertTrue(run(1, "drain c --reason disk").contains("rollcall drain c --id ID"));
        assertTrue(run(1, "drain c").contains("rollcall drain c --id ID"));
    }

    /** The list can still show the instance a as passing, because it lags behind the change. */
    @ParameterizedTest
    @CsvSource({"drain", "drain web", "drain web --reason disk", "drain web/a", "deregister web/a"})
    void warnsIfTheLastInstanceLeavesTheTraffic(String line) {
        String drained = "{'service':'web','id':'a','status':'draining'}";
        responses.put("GET /v1/agent", "{'services':[" + drained + "]}");
        responses.put("POST /v1/agent/drain", "{'services':[" + drained + "]}");
        responses.put("POST /v1/services/web/instances/a/override", drained);
        responses.put("DELETE /v1/external/web/a", "{'service':'web','id':'a'}");
        String lookup = "GET /v1/services/web?all=true";
        String unknown = run(0, line);

        responses.put(lookup, "{'instances':[{'id':'a','status':'passing'},{'id':'b','status':'warning'}]}");
        assertEquals(unknown, run(0, line));
        responses.put(lookup, "{'instances':[{'id':'a','status':'passing'},{'id':'b','status':'critical'}]}");
        assertTrue(run(0, line).startsWith(unknown + "rollcall: web has no healthy instance left"), output::toString);
        responses.put(lookup, "{'failedOverTo':['west'],'instances':[{'id':'w','site':'west','status':'passing'}]}");
        assertTrue(run(0, line).contains("at this site, and fails over to west"), output::toString);
    }

    @Test
    void undoNamesWhatStaysDrainedAtOtherAgents() {
        responses.put("POST /v1/agent/drain", "{'services':[{'service':'web','id':'a','status':'passing'}]}");
        responses.put(
                "GET /v1/services/web?all=true",
                "{'instances':[{'id':'a','status':'draining'},{'service':'web','id':'b','status':'draining'}]}");
        List<String> warnings = run(0, "drain web --undo")
                .lines()
                .filter(line -> line.contains("still draining"))
                .toList();
        assertEquals(1, warnings.size(), warnings::toString);
        assertTrue(warnings.get(0).contains("rollcall drain web/b --undo"), warnings::toString);
    }

    @Test
    void drainsUntilTheRestartByOptionOrVariable() {
        responses.put("POST /v1/agent/drain", "{'services':[]}");
        run(0, "drain --until-restart");
        List<String> drain =
                List.of("drain", "--endpoints=127.0.0.1:" + agent.getAddress().getPort());
        PrintStream out = new PrintStream(output, true, UTF_8);
        assertEquals(0, Commands.run(drain, Map.of("ROLLCALL_DRAIN_UNTIL_RESTART", "Yes\r"), out, out));
        assertEquals(2, Commands.run(drain, Map.of("ROLLCALL_DRAIN_UNTIL_RESTART", "maybe"), out, out));
        assertEquals(Collections.nCopies(2, "POST /v1/agent/drain {'untilRestart':true}"), changes);
    }

    @Test
    void undoOfOneInstanceSaysHowToEndTheMaintenance() {
        responses.put(
                "POST /v1/services/web/instances/a/override",
                "{'service':'web','id':'a','status':'draining','agent':{'id':'n2'}}");
        String text = run(0, "drain web/a --undo");
        assertTrue(text.contains("n2 is in maintenance mode, send PUT /v1/agent/maintenance?enable=false"), text);
        assertFalse(text.contains("--undo"), text);
    }

    @Test
    void showsTheMaintenanceOfAnOwnInstanceWithChecks() {
        responses.put(
                "GET /v1/services/web?all=true",
                "{'instances':[{'id':'a','status':'draining','reason':'in maintenance mode'}]}");
        responses.put("GET /v1/agent", "{'services':[{'id':'a','checks':[{'target':'t','status':'passing'}]}]}");
        assertTrue(run(0, "instances web").endsWith("a: in maintenance mode\n"));
    }

    @Test
    void saysWhyThereIsNoInstance() {
        responses.put("GET /v1/services/canary.web?all=true", "{'service':'web','instances':[]}");
        assertEquals("rollcall: no instance of 'canary.web' is registered\n", run(1, "instances canary.web"));
        responses.put(
                "GET /v1/services/canary.web?all=true", "{'service':'web','instances':[],'message':'none matches'}");
        assertEquals("rollcall: no instance of 'canary.web': none matches\n", run(1, "instances canary.web"));
    }

    @ParameterizedTest
    @CsvSource({"CACERT", "CERT", "KEY"})
    void helpNamesBothVariablesOfACertificate(String name) {
        String help = run(0, "instances --help-all");
        assertTrue(help.contains("$ROLLCALL_" + name) && help.contains("$ETCDCTL_" + name), help);
    }

    @Test
    void handoverPrintsLocalTimeExceptInJson() {
        String until = "2030-01-01T10:00:00.710Z";
        responses.put("POST /v1/agent/handover", "{'agent':'n1','until':'" + until + "'}");
        assertTrue(run(0, "handover").contains("before " + Times.local(until) + ": "));
        assertTrue(run(0, "handover --json").contains(until));
    }

    @Test
    void deregistersNothingIfServiceHasSeveralInstances() {
        responses.put("GET /v1/external?service=db", "{'instances':[{'id':'a'},{'id':'b'}]}");
        assertEquals("rollcall: 'db' has 2 external instances, name one: a, b\n", run(1, "deregister db"));
        assertEquals(List.of(), changes);
    }

    @Test
    void showsOverridesAndExternalInstances() {
        responses.put("GET /v1/services/db?all=true", """
                {'instances':[{'id':'a','address':'h','port':1,'status':'draining','weight':5,'external':true,'reason':'x',
                 'override':{'drain':true,'weight':5,'reason':'new\\ndisk','user':'ann','agent':'n2','since':'S','until':'U'}},
                 {'id':'b','address':'h','port':2,'status':'passing','weight':1}]}
                """);
        assertEquals("""
                ID  ADDRESS  STATUS    ZONE  WEIGHT  TAGS  EXTERNAL
                a   h:1      draining  -     5       -     yes
                b   h:2      passing   -     1       -     -
                a: draining, weight 5; set by ann at agent n2 on S, until U: new\\ndisk
                """, run(0, "instances db"));
    }

    @Test
    void showsChecksOfOtherInstancesIfOneFails() {
        responses.put("GET /v1/services/db?all=true", "{'instances':[{'id':'a'},{'id':'b'}]}");
        responses.put(
                "GET /v1/services/db/instances/b/checks",
                "{'checks':[{'target':'tcp://h:1','status':'warning','output':'one\\ntwo\\u001b'}]}");
        assertTrue(run(1, "checks db").endsWith("not here\nb: check tcp://h:1 is warning\n    one\n    two\\u001b\n"));
    }

    @Test
    void listsAgentsWithTimeOfTheirState() {
        String body = "{'agents':[{'id':'n1','address':'h','role':'client','version':'1','state':'vanished',"
                + "'started':'S','vanished':'V','services':['a','b'],'instances':3}]}";
        responses.put("GET /v1/agents", body);
        assertEquals("""
                ID  ADDRESS  ROLE    ZONE  VERSION  STATE     SINCE  INSTANCES  SERVICES
                n1  h        client  -     1        vanished  V      3          a,b
                """, run(0, "agents"));
        assertEquals(body.replace('\'', '"') + "\n", run(0, "agents --json"));
    }

    @Test
    void timeOfDayIsNextOrLastOccurrence() {
        for (int hour = 0; hour < 24; hour++) {
            String time = LocalTime.of(hour, 0).toString();
            Instant before = Instant.now();
            Instant next = Objects.requireNonNull(Times.future(time));
            assertTrue(next.isAfter(before) && next.isBefore(before.plus(Duration.ofHours(26))), time);
            assertTrue(Objects.requireNonNull(Times.past(time)).isBefore(Instant.now()), time);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "critical, the http check does not pass, true",
        "warning, the command check warns, true",
        "critical, h:1: connection refused, false"
    })
    void namesCommandForOutputThatRecordWithholds(String status, String reason, boolean withheld) {
        String instance = "{'service':'orders','id':'o-1','agent':{'id':'a2'},'status':'%s','reason':'%s'}"
                .formatted(status, reason);
        responses.put("GET /v1/instances", "{'instances':[" + instance + "]}");
        String advice = withheld ? "o-1: agent a2 runs the checks: see rollcall checks orders o-1\n" : "";
        String text = run(0, "instances");
        assertTrue(text.endsWith("o-1: " + reason + "\n" + advice), text);
    }

    @Test
    void refusalSaysThatCertificateMustNameUser() {
        agent.createContext("/v1/instances", exchange -> {
            exchange.sendResponseHeaders(401, -1);
            exchange.close();
        });
        String text = run(1, "instances");
        assertTrue(text.contains("give --user, --token, or a --cert that names a user"), text);
    }

    @Test
    void liveViewPrintsChangesAndOutlastsFailure() {
        StringWriter text = new StringWriter();
        PrintWriter lines = new PrintWriter(text, true);
        Iterator<String> results = List.of("a", "", "a", "b").iterator();
        new LiveView(lines, lines, true).follow(() -> {
            String result = results.next();
            if (!results.hasNext()) {
                Thread.currentThread().interrupt();
            }
            if (result.isEmpty()) {
                throw new CommandException("no agent");
            }
            return new LiveView.Frame(result, "", "");
        });
        assertTrue(Thread.interrupted());
        assertEquals("a\nrollcall: this list is outdated: no agent\nb\n", text.toString());
    }

    @Test
    void credentialsAreNeverDropped() {
        PrintStream stream = new PrintStream(output, true, UTF_8);
        String at = "--endpoints=127.0.0.1:" + agent.getAddress().getPort();
        responses.put("GET /v1/services", "{'services':[]}");
        assertEquals(2, Commands.run(List.of("services", at), Map.of("ETCDCTL_USER", "root"), stream, stream));
        // The user is chosen instead of the token, and lacks a password.
        List<String> asUser = List.of("services", "--user=root", at);
        assertEquals(2, Commands.run(asUser, Map.of("ROLLCALL_TOKEN", "t"), stream, stream));
        List<String> plain = List.of("services", "--cacert=ca.crt", "--endpoints=http://agent.invalid:2379");
        assertEquals(2, Commands.run(plain, Map.of(), stream, stream), () -> output.toString(UTF_8));
    }

    /** Returns standard output and standard error. */
    private String run(int exit, String line) {
        output.reset();
        List<String> args = new ArrayList<>(List.of(line.split(" ", -1)));
        args.add("--endpoints=127.0.0.1:" + agent.getAddress().getPort());
        PrintStream stream = new PrintStream(output, true, UTF_8);
        assertEquals(exit, Commands.run(args, Map.of(), stream, stream), () -> output.toString(UTF_8));
        return output.toString(UTF_8);
    }
}

package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.store.autopilot.AgentOffer;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the web page of an agent in a browser. Skipped if Chromium is not installed. */
@LongTest
class WebPageIT {
    /** Would be bold, and not visible as text, if the page used it as HTML. */
    private static final String MARKUP = "<b>7</b>";

    /** Source: W3C WebDriver, keyboard actions. */
    private static final String ESCAPE = "\uE00C";

    private final List<Integer> ports = TestCluster.ports(3);

    @SuppressWarnings("NullAway.Init")
    private HttpServer service;

    @BeforeEach
    void startService() throws IOException {
        Browser.assume();
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.start();
    }

    @AfterEach
    void stopService() {
        if (service != null) {
            service.stop(0);
        }
    }

    @Test
    void saysThatClusterIsOpen(@TempDir Path directory) throws Exception {
        try (AgentProcess voter = agent(
                        directory,
                        "n1",
                        "http://0.0.0.0:" + ports.get(0),
                        "--insecure",
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1),
                        "--data-dir=" + directory.resolve("n1"));
                Browser browser = new Browser()) {
            voter.start();
            new AgentMonitor(ports.get(0)).awaitReady();
            browser.open("http://127.0.0.1:" + ports.get(0));
            awaitText(browser, "This cluster is open.");
        }
    }

    @Test
    void showsInstancesThatLeaveAndLostConnections(@TempDir Path directory) throws Exception {
        String address = "http://127.0.0.1:" + ports.get(0);
        String peer = "http://127.0.0.1:" + ports.get(1);
        try (AgentProcess voter = agent(
                        directory,
                        "n1",
                        address,
                        "--initial-cluster=n1=" + peer,
                        "--data-dir=" + directory.resolve("n1"),
                        "--voters=3",
                        "--service-meta=build=" + MARKUP);
                AgentProcess sidecar =
                        agent(directory, "n2", "http://127.0.0.1:" + ports.get(2), "--join=127.0.0.1:" + ports.get(0));
                Browser browser = new Browser()) {
            voter.start();
            new AgentMonitor(ports.get(0)).awaitReady();
            browser.open(address);
            awaitText(browser, "1 of 1 instance passing");
            sidecar.start();
            awaitText(browser, "2 of 2 instances passing");

            browser.type("//input[@type='search']", "we");
            browser.click("//a[.='web']");
            awaitText(browser, "2 of 2 passing");
            awaitText(browser, MARKUP);
            browser.click("//button[.='Drain']");
            submit(browser, "Drain");
            awaitText(browser, "1 of 2 passing");
            JsonObject endpoints = new JsonObject(
                    new AgentMonitor(ports.get(0)).get("/v1/services/web").body());
            assertEquals(
                    "web-n2",
                    endpoints.getJsonArray("endpoints").getJsonObject(0).getString("id"));

            sidecar.terminate();
            awaitText(browser, "0 of 1 passing");
            awaitText(browser, "deregistered");
            assertEquals(
                    0,
                    browser.run("return performance.getEntriesByType('resource')"
                            + ".filter(file => !file.name.startsWith(location.origin)).length"));

            new Callers(null)
                    .send(
                            Callers.Who.LOCAL,
                            ports.get(0),
                            "PUT /v1/agent/service/register {\"Name\":\"Order_Service\",\"ID\":\"First.1\",\"Port\":80}");
            browser.open(address + "/ui/#/services");
            Await.until(
                    "the list is open",
                    () -> Boolean.TRUE.equals(browser.run("return !!document.querySelector('table.services')")));
            browser.type("//input[@type='search']", "order_s");
            awaitText(browser, "Order_Service");
            browser.open(address + "/ui/#/services/order_service");
            awaitText(browser, "First.1");
            awaitText(browser, "Order_Service");

            browser.open(address + "/ui/#/members");
            awaitText(browser, "Leader");
            offerVoter(address, "n1", "http://127.0.0.1:1");
            awaitText(
                    browser, "Autopilot: two agents have the name n1: change --name of the one at http://127.0.0.1:1");
            browser.open(address + "/ui/#/keys/rollcall%2Finstances");
            awaitText(browser, "instances/");
            browser.click("//a[span='instances/']");
            awaitText(browser, "web/");
            browser.click("//a[span='web/']");
            awaitText(browser, "web-n1");
            browser.click("//button[span='web-n1']");
            awaitText(browser, "\"status\": \"draining\"");
            assertFalse(browser.text().contains("Edit"), "keys are read-only without --ui-writes");
            put(address, "text/a\u009b\u202eb", "");
            browser.open(address + "/ui/#/keys/text/");
            awaitText(browser, "a\\u009b\\u202eb");

            voter.kill();
            awaitText(browser, "Not connected");
            voter.start();
            awaitText(browser, "Live");
        }
    }

    @Test
    void findsAndChangesTheInstanceOfAnotherAgent(@TempDir Path directory) throws Exception {
        String address = "http://127.0.0.1:" + ports.get(0);
        String page = "http://127.0.0.1:" + ports.get(2);
        try (AgentProcess voter = agent(
                        directory,
                        "n1",
                        address,
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1),
                        "--data-dir=" + directory.resolve("n1"),
                        "--service-tag=canary",
                        "--check=" + address + "/version");
                AgentProcess sidecar =
                        agent(directory, "n2", page, "--join=127.0.0.1:" + ports.get(0), "--hold-used-only");
                Browser browser = new Browser()) {
            voter.start();
            new AgentMonitor(ports.get(0)).awaitReady();
            sidecar.start();
            new AgentMonitor(ports.get(2)).awaitReady();
            JsonObject cart = DnsAgent.instance("cart", "c1", "10.0.0.1", 80).put("status", "warning");
            put(address, "rollcall/instances/cart/c1", cart.encode());
            put(address, "config/web/limit", "10");
            browser.open(page);
            awaitText(browser, "2 of 3 instances passing");
            assertEquals(
                    "warning",
                    browser.run(
                            "return [...document.querySelector('.bar').children].map(part => part.className).join()"));

            browser.type("//input[@type='search']", "CANAR");
            awaitText(browser, "1 instance found");
            assertFalse(browser.text().contains("cart"));
            browser.click("//a[.='web']");
            awaitText(browser, "2 of 2 passing");
            browser.click("//button[.='Fetch check output']");
            awaitText(browser, "HTTP 200");

            browser.click("//button[.='Drain']");
            browser.type("//input[@name='reason']", MARKUP);
            browser.type("//input[@name='for']", "2");
            browser.click("//dialog//button[.='Drain']");
            Await.until(
                    "the duration is refused",
                    () -> Boolean.TRUE.equals(browser.run("return !!document.querySelector('dialog .problem')")));
            browser.type("//input[@name='for']", "h");
            submit(browser, "Drain");
            awaitText(browser, "drained – " + MARKUP);
            awaitText(browser, "until");
            browser.click("//button[.='Weight and tags']");
            browser.type("//input[@name='weight']", "250");
            browser.type("//textarea", "\nblue");
            submit(browser, "Change");
            awaitText(browser, "weight 250 · tags canary, blue");
            browser.click("//button[.='Return to traffic']");
            submit(browser, "Return to traffic");
            Await.until("the drain has ended", () -> !browser.text().contains("drained"));
            awaitText(browser, "weight 250");
            browser.click("//button[.='End override']");
            browser.type("//input[@name='reason']", "tried & done");
            submit(browser, "End override");
            for (String part : List.of("article.instance", ".timeline")) {
                String text = "return [...document.querySelectorAll('" + part + "')].map(e => e.innerText).join()";
                Await.until(
                        part + " shows the reason",
                        () -> String.valueOf(browser.run(text)).contains("tried & done"));
            }
            Await.until("the override has ended", () -> !browser.text().contains("weight 250"));

            browser.open(page + "/ui/#/keys");
            awaitText(browser, "config/");
            assertFalse(browser.text().contains("rollcall/"));
            browser.click("//summary");
            awaitText(browser, "rollcall/");

            browser.open(address + "/ui/#/agents");
            awaitText(browser, "2 alive, 0 vanished");
        }
    }

    @Test
    void showsWithoutTheStoreWhyAListDiffersFromIt(@TempDir Path directory) throws Exception {
        String page = "http://127.0.0.1:" + ports.get(0);
        try (DnsAgent voter = new DnsAgent(directory, Map.of());
                AgentProcess sidecar =
                        agent(directory, "n2", page, "--join=127.0.0.1:" + voter.clientPort(), "--hold-used-only");
                Browser browser = new Browser()) {
            voter.put("web", "dead", "127.0.0.1", ports.get(1));
            sidecar.start();
            AgentMonitor lookups = new AgentMonitor(ports.get(0));
            lookups.awaitReady();
            browser.open(page + "/ui/#/services/web");
            awaitText(browser, "2 of 2 passing");

            voter.process().kill();
            Await.until(
                    "a lookup lacks the dead instance",
                    () -> !lookups.get("/v1/services/web").body().contains("dead"));
            awaitText(browser, "1 unreachable");
            awaitText(browser, "Unconfirmed. This agent has no contact with a quorum");

            voter.process().start();
            Await.until("all is confirmed", () -> !browser.text().contains("Unconfirmed"));
        }
    }

    @Test
    void splitsTrafficAndWarnsOfTheLastEndpoint(@TempDir Path directory) throws Exception {
        try (DnsAgent agent = new DnsAgent(directory, Map.of());
                Browser browser = new Browser()) {
            String address = "http://127.0.0.1:" + agent.clientPort();
            agent.put(DnsAgent.instance("web", "w1", "127.0.0.1", 80)
                    .put("ports", JsonObject.of("http", 80, "grpc", 90)));
            agent.put("web", "w2", "127.0.0.2", 80, MARKUP);
            browser.open(address);
            awaitText(browser, MARKUP);
            browser.click("//a[.='web']");
            for (String text : List.of("50 %", "grpc 90", "version 1")) {
                awaitText(browser, text);
            }
            assertFalse(drainDialog(browser).contains("last endpoint"));

            browser.click("//button[.='Split traffic']");
            browser.type("//input[@name='tag']", MARKUP + "x");
            browser.type("//input[@name='percent']", "0");
            browser.click("//dialog//button[.='Split traffic']");
            awaitText(browser, "no instance has the tag");
            browser.type("//input[@name='tag']", "\b");
            submit(browser, "Split traffic");
            awaitText(browser, "because the split gives 0 % to the tag " + MARKUP);
            awaitText(browser, MARKUP + "=0");
            assertTrue(drainDialog(browser).contains("last endpoint with a share"));
            browser.click("//button[.='End split']");
            submit(browser, "End split");
            awaitText(browser, "50 %");

            browser.click("//button[.='Keep failing instances']");
            submit(browser, "Keep failing instances");
            for (String id : List.of("w1", "w2")) {
                agent.put(DnsAgent.instance("web", id, "127.0.0.1", 80)
                        .put("status", "critical")
                        .put("portOpen", true));
            }
            awaitText(browser, "Traffic goes to 2 critical instances");
            awaitText(browser, "because fewer than 50 % of the instances pass");
            browser.click("//button[.='Stop keeping']");
            submit(browser, "Stop keeping");
            awaitText(browser, "because it is critical");
            agent.put("web", "w1", "127.0.0.1", 80);

            put(address, "rollcall/instances/web/.rules", "broken");
            awaitText(browser, "The stored rules are ignored");
            agent.delete("web", "w2");
            awaitText(browser, "1 of 1 passing");
            assertTrue(drainDialog(browser).contains("last endpoint of the service"));
        }
    }

    @Test
    void showsLinksFailoversAndCopies(@TempDir Path here, @TempDir Path there) throws Exception {
        try (DnsAgent east = new DnsAgent(here, Map.of("ROLLCALL_DATACENTER", "east"));
                DnsAgent west = new DnsAgent(there, Map.of());
                Browser browser = new Browser()) {
            int port = east.clientPort();
            String address = "http://127.0.0.1:" + port;
            String endpoints = "--endpoints=" + address;
            Callers callers = new Callers(null);
            east.put("web", "e1", "127.0.0.1", 80);
            Await.until(
                    "the history has begun",
                    () -> new AgentMonitor(port).get("/v1/history").body().contains("e1"));
            west.put("web", "w1", "127.0.0.2", 80, MARKUP);
            callers.ok(port, "site", "add", "west", "--join=127.0.0.1:" + west.clientPort(), endpoints);
            callers.ok(port, "failover", "web", "--to=west", "--below=2", endpoints);

            browser.open(address);
            awaitText(browser, "fails over to west");
            browser.click("//a[.='web']");
            awaitText(browser, "1 of 1 passing, 1 from other sites");
            String withButtons =
                    "return [...document.querySelectorAll('article:has(button) h2')].map(e => e.innerText).join()";
            assertEquals("e1", browser.run(withButtons));

            browser.click("//nav/a[.='Sites']");
            awaitText(browser, "This site is east");
            awaitText(browser, "below 2 endpoints, to west");
            browser.click("//th/a[.='west']");
            awaitText(browser, "1 service, read-only");
            browser.click("//a[.='web']");
            awaitText(browser, MARKUP);
            assertEquals("", browser.run(withButtons));

            browser.click("//nav/a[.='History']");
            awaitText(browser, "the link to west is up");
            awaitText(browser, "fails over to west");
        }
    }

    @Test
    void keepsSearchesInTheAddressAndAsksBeforeInputIsLost(@TempDir Path directory) throws Exception {
        try (DnsAgent agent = new DnsAgent(directory, Map.of("ROLLCALL_UI_WRITES", "true"));
                Browser browser = new Browser()) {
            String address = "http://127.0.0.1:" + agent.clientPort();
            for (String version : List.of("7", "70")) {
                agent.put(DnsAgent.instance("app" + version, "a", "127.0.0.1", 80)
                        .put("status", "warning")
                        .put("meta", JsonObject.of("version", version)));
            }
            put(address, "config/limit", "ten");
            browser.open(address);
            awaitText(browser, "app70");
            browser.type("//input[@type='search']", "version=7");
            browser.click("//button[starts-with(.,'warning')]");
            browser.reload();
            awaitText(browser, "1 instance found");
            assertFalse(browser.text().contains("app70"));
            assertEquals("warning1", browser.run("return document.querySelector('[aria-pressed=true]').textContent"));

            browser.click("//a[.='app7']");
            awaitText(browser, "0 of 1 passing");
            browser.click("//button[.='Drain']");
            browser.type("//input[@name='reason']", "typed" + ESCAPE);
            awaitText(browser, "Discard your changes?");
            browser.click("(//dialog//button[.='Cancel'])[last()]");
            assertEquals("typed", browser.run("return document.querySelector('dialog input').value"));
            browser.run("history.back()");
            awaitScript(browser, "!document.querySelector('dialog') && location.hash.includes('status=warning')");

            browser.open(address + "/ui/#/keys/config%2F");
            awaitText(browser, "rev ");
            browser.click("//button[span='limit']");
            browser.reload();
            awaitText(browser, "Version");
            browser.click("//button[.='Edit']");
            browser.type("//textarea", "!" + ESCAPE);
            browser.type("//body", ESCAPE);
            submit(browser, "Cancel");
            assertEquals("ten!", browser.run("return document.querySelector('textarea').value"));
        }
    }

    @Test
    void explainsInstancesAndFitsAPhone(@TempDir Path directory) throws Exception {
        try (DnsAgent agent = new DnsAgent(directory, Map.of());
                Browser browser = new Browser()) {
            int port = agent.clientPort();
            String address = "http://127.0.0.1:" + port;
            String web = "web" + "x".repeat(60);
            Callers callers = new Callers(null);
            Consumer<String> send = request -> assertEquals(
                    200, callers.send(Callers.Who.LOCAL, port, request).statusCode(), request);
            send.accept("POST /v3/lease/grant {\"ID\":7,\"TTL\":600}");
            agent.put(web, "failing", "127.0.0.1", 80, "t".repeat(60));
            Await.until(
                    "the history has begun",
                    () -> new AgentMonitor(port).get("/v1/history").body().contains("failing"));
            agent.put(DnsAgent.instance(web, "failing", "127.0.0.1", 80).put("status", "critical"));
            send.accept("PUT /v1/services/" + web + "/protect {\"below\":90}");
            send.accept("PUT /v1/services/" + web + "/instances/warm {\"port\":80,\"warmUp\":\"1h\",\"checks\":[]}");
            send.accept("POST /v3/kv/put "
                    + JsonObject.of("key", base64("rollcall/instances/lonely/l1"), "lease", 7)
                            .put(
                                    "value",
                                    base64(DnsAgent.instance("lonely", "l1", "127.0.0.1", 1)
                                            .encode())));
            for (int i = 0; i < 60; i++) {
                agent.put("noise", "n" + i, "127.0.0.1", 80);
            }
            browser.resize(360, 700);
            browser.open(address + "/ui/#/services/" + web);
            awaitText(browser, "warming up to 100, step 1 of 5");
            awaitText(browser, "None is kept, because the critical instances have never passed");
            awaitScript(browser, "document.querySelector('article.critical header').innerText.includes('since')");
            browser.click("//article[.//h2='warm']//button[.='Weight and tags']");
            assertEquals("100", browser.run("return document.querySelector('[name=weight]').value"));
            submit(browser, "Cancel");

            send.accept("PUT /v1/agent/maintenance?enable=true");
            awaitText(browser, "Return to traffic");
            browser.click("//button[.='Return to traffic']");
            browser.click("//dialog//button[.='Return to traffic']");
            awaitText(browser, "The instance is still drained");

            send.accept("POST /v3/lease/revoke {\"ID\":7}");
            Map<String, String> views = Map.of(
                    "history?q=failing",
                    "registered",
                    "services",
                    "its last instance expired",
                    "services/" + web,
                    "No endpoints",
                    "agents",
                    "1 alive",
                    "members",
                    "Leader",
                    "keys/rollcall%2Finstances%2F",
                    web,
                    "sites",
                    "No links");
            for (var view : views.entrySet()) {
                browser.open(address + "/ui/#/" + view.getKey());
                awaitText(browser, view.getValue());
                assertEquals(
                        0,
                        browser.run(
                                "return document.documentElement.scrollWidth - document.documentElement.clientWidth"),
                        view.getKey());
            }
        }
    }

    @Test
    void showsAKilledVoterAndDrainsWithoutAQuorum(@TempDir Path directory) throws Exception {
        List<Integer> more = TestCluster.ports(3);
        String address = "http://127.0.0.1:" + ports.get(0);
        String cluster =
                "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1) + ",n2=http://127.0.0.1:" + more.get(1);
        try (AgentProcess first = agent(directory, "n1", address, cluster, "--data-dir=" + directory.resolve("n1"));
                AgentProcess second = agent(
                        directory,
                        "n2",
                        "http://127.0.0.1:" + more.get(0),
                        cluster,
                        "--data-dir=" + directory.resolve("n2"));
                Browser browser = new Browser()) {
            first.start();
            second.start();
            new AgentMonitor(ports.get(0)).awaitReady();
            browser.open(address + "/ui/#/agents");
            awaitText(browser, "2 alive");
            second.kill();
            awaitText(browser, "1 alive, 1 unreachable");

            browser.open(address + "/ui/#/services/web?q=web-n1");
            awaitText(browser, "Drain");
            browser.click("//button[.='Drain']");
            submit(browser, "Drain");
            awaitText(browser, "Return to traffic");
            browser.click("//button[.='Keep failing instances']");
            browser.click("//dialog//button[.='Keep failing instances']");
            awaitText(browser, "as during the election of a leader");
        }
    }

    @Test
    void offersATeamOnlyWhatItMayChange(@TempDir Path directory) throws Exception {
        int port = ports.get(0);
        String address = "http://127.0.0.1:" + port;
        Callers callers = new Callers(null);
        try (AgentProcess voter = agent(
                        directory,
                        "n1",
                        address,
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1),
                        "--data-dir=" + directory.resolve("n1"));
                Browser browser = new Browser()) {
            voter.start();
            new AgentMonitor(port).awaitReady();
            callers.send(Callers.Who.LOCAL, port, Callers.register("foreign", "f1"));
            callers.send(Callers.Who.LOCAL, port, Callers.register("ruled", "r1"));
            callers.addUser(Callers.Who.LOCAL, port, "alice", "READWRITE", "rollcall/instances/web/");
            callers.ok(port, "auth", "grant-rules", "ruled", "--for=alice", "--endpoints=" + address);
            callers.ok(port, "auth", "init", "--endpoints=" + address, "--directory=" + directory.resolve("passwords"));
            browser.open(address);
            awaitText(browser, "read-only");
            browser.click("//button[.='Log in']");
            browser.type("//dialog//input[@autocomplete='username']", "alice");
            browser.type("//dialog//input[@type='password']", "alice");
            submit(browser, "Log in");
            awaitText(browser, "foreign");
            browser.click("//button[.='only my services']");
            awaitScript(
                    browser,
                    "[...document.querySelectorAll('[data-row]')].map(a => a.innerText).join() === 'ruled,web'");

            String buttons = "[...document.querySelectorAll('.buttons button')].map(b => b.innerText).join()";
            Map<String, String> offered = Map.of(
                    "foreign", "",
                    "ruled", "Split traffic,Keep failing instances",
                    "web", "Split traffic,Keep failing instances,Weight and tags,Drain");
            for (var service : offered.entrySet()) {
                browser.open(address + "/ui/#/services/" + service.getKey());
                awaitScript(
                        browser,
                        "document.title.startsWith('" + service.getKey() + "') && !!document.querySelector('article')");
                awaitScript(browser, buttons + " === '" + service.getValue() + "'");
            }
        }
    }

    private static void awaitScript(Browser browser, String condition) {
        Await.until(condition, () -> Boolean.TRUE.equals(browser.run("return " + condition)));
    }

    /** Returns the text of the page with the dialog of the first instance, and cancels that. */
    private static String drainDialog(Browser browser) throws Exception {
        browser.click("//button[.='Drain']");
        String text = browser.text();
        submit(browser, "Cancel");
        return text;
    }

    /** Clicks the button of a dialog, and waits until that has closed. */
    @Test
    void keepsTheBytesOfValuesAndShowsAllRules(@TempDir Path directory) throws Exception {
        String address = "http://127.0.0.1:" + ports.get(0);
        try (AgentProcess voter = agent(
                        directory,
                        "n1",
                        address,
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1),
                        "--data-dir=" + directory.resolve("n1"),
                        "--ui-writes");
                Browser browser = new Browser()) {
            voter.start();
            new AgentMonitor(ports.get(0)).awaitReady();
            String json = "{\"id\":9007199254740993,\"v\":1.10,\"v\":1e3,\"2\":\"\\u0041 ,{\",\"1\":[]}";
            List<String> values = List.of(json, "a\r\nb\r\n", "\ufeffa\r\nb\nc\rd", "\n a\n");
            for (int at = 0; at < values.size(); at++) {
                String value = values.get(at);
                put(address, "k" + at + "/v", value);
                browser.open(address + "/ui/#/keys/k" + at + "/");
                awaitText(browser, "k" + at + "/");
                Await.until(
                        "the folder is listed",
                        () -> browser.text().contains("rev ") && !browser.text().contains("Version"));
                browser.click("//button[span='v']");
                awaitText(browser, "Version");
                if (value.equals(json)) {
                    awaitText(browser, """
                              "id": 9007199254740993,
                              "v": 1.10,
                              "v": 1e3,
                              "2": "\\u0041 ,{",
                              "1": []
                            }""");
                }
                browser.click("//button[.='Edit']");
                browser.type("//textarea", "!");
                browser.click("//button[.='Save']");
                awaitText(browser, "Earlier revision");
                String range = "POST /v3/kv/range {\"key\":\"" + base64("k" + at + "/v") + "\"}";
                assertEquals(
                        base64(value + "!"),
                        new JsonObject(send(range))
                                .getJsonArray("kvs")
                                .getJsonObject(0)
                                .getString("value"));
            }

            send("PUT /v1/services/later/split {\"split\":{\"canary\":10},\"force\":true}");
            browser.open(address + "/ui/#/services");
            awaitText(browser, "split: canary 10");
            browser.click("//a[.='later']");
            awaitText(browser, "No instances");
        }
    }

    private String send(String request) {
        return new Callers(null).send(Callers.Who.LOCAL, ports.get(0), request).body();
    }

    private static void submit(Browser browser, String button) throws Exception {
        browser.click("//dialog//button[.='" + button + "']");
        Await.until(
                "the dialog closes",
                () -> Boolean.TRUE.equals(browser.run("return !document.querySelector('dialog')")));
    }

    @Test
    void showsAndChangesWhatItsUserMay(@TempDir Path directory) throws Exception {
        int port = ports.get(0);
        String address = "http://127.0.0.1:" + port;
        Callers callers = new Callers(null);
        try (AgentProcess voter = agent(
                        directory,
                        "n1",
                        address,
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1),
                        "--data-dir=" + directory.resolve("n1"),
                        "--anonymous-hosts=none",
                        "--require-read-permission");
                Browser browser = new Browser()) {
            voter.start();
            new AgentMonitor(port).awaitReady();
            callers.send(Callers.Who.LOCAL, port, Callers.register("hidden", "h1"));
            AgentMonitor monitor = new AgentMonitor(port);
            Await.until(
                    "the history has begun",
                    () -> monitor.get("/v1/history").body().contains("hidden"));
            callers.ok(port, "site", "name", "east", "--endpoints=" + address);
            Await.until(
                    "the name is recorded",
                    () -> monitor.get("/v1/history").body().contains("is named east"));
            callers.addUser(Callers.Who.LOCAL, port, "alice", "READWRITE", "rollcall/instances/web/");
            callers.ok(port, "auth", "init", "--endpoints=" + address, "--directory=" + directory.resolve("passwords"));
            browser.open(address + "/ui");
            awaitText(browser, "This agent shows its services to users only");
            browser.click("//div[@id='banner']//button[.='Log in']");
            browser.type("//dialog//input[@autocomplete='username']", "alice");
            browser.type("//dialog//input[@type='password']", "alice");
            browser.click("//dialog//button[.='Log in']");
            awaitText(browser, "1 of 1 instance passing");
            assertFalse(browser.text().contains("hidden"));

            browser.click("//a[.='web']");
            awaitText(browser, "1 of 1 passing");
            browser.click("//button[.='Drain']");
            submit(browser, "Drain");
            awaitText(browser, "user alice");
            browser.click("//nav/a[.='History']");
            Await.until(
                    "the history is open",
                    () -> Boolean.TRUE.equals(browser.run("return !!document.querySelector('.narrow li')")));
            assertFalse(browser.text().contains("is named east"));
            String token = String.valueOf(browser.run("return sessionStorage.getItem('rollcall.token')"));
            browser.click("//button[.='Log out alice']");
            awaitText(browser, "This agent shows its services to users only");
            assertEquals(
                    401,
                    callers.send(new Callers.Who("127.0.0.1", "agent", token), port, "GET /v1/services")
                            .statusCode());
        }
    }

    /** Writes the key of an agent with {@code --role auto}. */
    private static void offerVoter(String agent, String name, String peerUrl) throws Exception {
        AgentOffer offer = new AgentOffer(name, List.of(peerUrl), "", 0);
        put(agent, offer.key(1), offer.encode());
    }

    private static void put(String agent, String key, String value) throws Exception {
        String request = new JsonObject()
                .put("key", base64(key))
                .put("value", base64(value))
                .encode();
        HttpResponse<String> response = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create(agent + "/v3/kv/put"))
                                .POST(HttpRequest.BodyPublishers.ofString(request))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private AgentProcess agent(Path directory, String name, String address, String... flags) {
        List<String> arguments = new ArrayList<>(List.of(
                "--name=" + name,
                "--listen-client-urls=" + address,
                "--service=web",
                "--service-id=web-" + name,
                "--service-address=127.0.0.1",
                "--service-port=" + service.getAddress().getPort(),
                "--drain-delay=0s"));
        arguments.addAll(List.of(flags));
        return new AgentProcess(name, directory, arguments);
    }

    private static void awaitText(Browser browser, String text) {
        Await.until("the page shows " + text, () -> browser.text().contains(text));
    }
}

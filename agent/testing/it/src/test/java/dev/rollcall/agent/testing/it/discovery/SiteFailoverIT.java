package dev.rollcall.agent.testing.it.discovery;

import static dev.rollcall.agent.testing.it.discovery.DistantSites.ROOT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.discovery.DistantSites.Site;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends steady requests through Envoy at east while its service fails over to west, and while agents, the link and the stores
 * fail. Neither Envoy nor the clients retry, and no request may fail.
 */
@LongTest
class SiteFailoverIT {
    private static final String TRAFFIC = ROOT + "/.ci/suites/checks/sites/traffic.py";
    private static final String SIDECAR = "127.0.0.1";
    private static final String EAST_HOST = "10.1.0.10";
    private static final String WEST_HOST = "10.2.0.10";
    private static final Set<String> LOCAL = Set.of("10.1.0.101", "10.1.0.102");

    /** So many consecutive responses show which instances Envoy uses. */
    private static final int SAMPLE = 60;

    private final Path directory;
    private final Path results;
    private final DistantSites sites;
    private final Site east;
    private final Site west;
    private final Set<String> remote = new HashSet<>();
    private int nextRemoteHost = 101;

    SiteFailoverIT(@TempDir Path directory) throws IOException {
        Program.assume("envoy");
        this.directory = directory;
        results = Files.createFile(directory.resolve("results"));
        sites = new DistantSites(directory);
        east = sites.east;
        west = sites.west;
    }

    @AfterEach
    void stop() {
        sites.close();
    }

    @Test
    @Timeout(900)
    void noRequestFails() throws Exception {
        try {
            startSites();
            startTraffic();
            failOver();
            restartSidecar();
            failBack();
            cutLink();
            failOver();
            killImporter();
            restoreWest();
            restoreEast();
            failBack();
        } catch (Exception | AssertionError failure) {
            System.out.println(sites.logs());
            throw failure;
        }
    }

    private void startSites() throws Exception {
        for (Site site : List.of(east, west)) {
            site.start("python3", TRAFFIC, "serve").await("started");
            site.startVoters();
        }
        east.startClient(SIDECAR);
        east.startClient(EAST_HOST);
        west.startClient(WEST_HOST);
        LOCAL.forEach(address -> register(east, EAST_HOST, address));
        addRemoteInstance();
        east.rollcall("site", "add", "west", "--join=" + west.endpoints());
        east.rollcall("failover", "web", "--to=west", "--return-after=2s");
        await("the first copy", () -> copies().equals(remote));
    }

    private void startTraffic() throws Exception {
        east.start(
                "envoy",
                "-c",
                ROOT + "/sidecar-examples/envoy/envoy.yaml",
                "--concurrency",
                "1",
                "--disable-hot-restart",
                "--log-path",
                directory + "/envoy.log");
        await("Envoy forwards", () -> LOCAL.contains(east.curl("127.0.0.1:8000/web/")));
        east.start("python3", TRAFFIC, "request", results.toString()).await("started");
        awaitTraffic("the start", LOCAL);
    }

    private void failOver() throws Exception {
        east.curl(EAST_HOST + ":2379/v1/agent/drain", "-d", "{}");
        awaitTraffic("the drain", remote);
    }

    private void failBack() throws Exception {
        east.curl(EAST_HOST + ":2379/v1/agent/drain", "-d", "{\"undo\":true}");
        awaitTraffic("the return", LOCAL);
    }

    /** Only the new process can tell Envoy of the new instance. */
    private void restartSidecar() throws Exception {
        assertEquals(0, sites.agent(SIDECAR).terminate());
        addRemoteInstance();
        sites.agent(SIDECAR).withArguments("--hold-used-only=true").start();
        awaitTraffic("a restart with --hold-used-only", remote);

        sites.agent(SIDECAR).kill();
        addRemoteInstance();
        sites.agent(SIDECAR).without("--hold-used-only").start();
        awaitTraffic("a crash of the sidecar", remote);
    }

    private void cutLink() throws Exception {
        Set<String> copied = Set.copyOf(remote);
        sites.cut();
        addRemoteInstance();
        awaitLink("lost");
        sites.agent(SIDECAR).kill();
        sites.agent(SIDECAR).start();
        east.awaitReady(SIDECAR);
        await("the copies outlast the restart", () -> copies().equals(copied));
        String response = east.curl("-i", SIDECAR + ":2379/v1/services/web?site=west");
        assertTrue(response.lines().anyMatch(line -> line.matches("(?i)age: [1-9]\\d*")), response);

        String added = "10.1.0.103";
        register(east, EAST_HOST, added);
        Set<String> local = new HashSet<>(LOCAL);
        local.add(added);
        awaitTraffic("a local change without the link", local);
        deregister(east, EAST_HOST, added);

        sites.repair();
        awaitLink("up");
        await("the copies catch up", () -> copies().equals(remote));
        awaitTraffic("the repair", LOCAL);
    }

    private void killImporter() throws Exception {
        String importer = awaitLink("up").getString("importer");
        sites.agent(importer).kill();
        removeRemoteInstance();
        addRemoteInstance();
        awaitTraffic("a crash of the importer", remote);
        await("another voter imports", () -> !Set.of("", importer).contains(link().getString("importer")));
        sites.agent(importer).start();
        east.awaitReady(importer);
    }

    /** The revision of west goes back. Its agent registers the later instance again, but the external one is lost. */
    private void restoreWest() throws Exception {
        west.backUp();
        addRemoteInstance();
        String external = "10.2.0.200";
        west.curl(
                WEST_HOST + ":2379/v1/external",
                "-d",
                JsonObject.of("service", "web", "id", "external", "address", external, "port", 8080)
                        .put("checks", List.of())
                        .encode());
        remote.add(external);
        awaitTraffic("the backup of west", remote);

        west.restore("--bump-revision=0");
        remote.remove(external);
        addRemoteInstance();
        awaitTraffic("the restore of west", remote);
    }

    /** The backup has a copy too many, and lacks two. */
    private void restoreEast() throws Exception {
        east.backUp();
        removeRemoteInstance();
        addRemoteInstance();
        awaitTraffic("the backup of east", remote);

        east.restore();
        addRemoteInstance();
        awaitTraffic("the restore of east", remote);
        awaitLink("up");
    }

    private void addRemoteInstance() {
        String address = "10.2.0." + nextRemoteHost++;
        register(west, WEST_HOST, address);
        remote.add(address);
    }

    private void removeRemoteInstance() throws Exception {
        String oldest = Collections.min(remote);
        deregister(west, WEST_HOST, oldest);
        remote.remove(oldest);
    }

    /** The lease outlasts the pauses of a busy machine. */
    private static void register(Site site, String agent, String address) {
        String body = JsonObject.of("address", address, "port", 8080, "ttl", "120s", "checks", List.of())
                .encode();
        await(
                address + " is registered",
                () -> site.curl("-XPUT", url(agent, address), "-d", body).contains(address));
    }

    private static void deregister(Site site, String agent, String address) throws Exception {
        site.curl("-XDELETE", url(agent, address));
    }

    private static String url(String agent, String address) {
        return agent + ":2379/v1/services/web/instances/" + address.replace('.', '-');
    }

    private Set<String> copies() throws Exception {
        return new JsonObject(east.curl(SIDECAR + ":2379/v1/services/web?site=west"))
                .getJsonArray("endpoints").stream()
                        .map(endpoint -> ((JsonObject) endpoint).getString("address"))
                        .collect(Collectors.toSet());
    }

    private JsonObject link() throws Exception {
        return new JsonObject(east.curl(SIDECAR + ":2379/v1/sites"))
                .getJsonArray("links")
                .getJsonObject(0);
    }

    /** Returns the link when it has this state and an importer. */
    private JsonObject awaitLink(String state) {
        JsonObject seen = new JsonObject();
        await(
                "the link is " + state,
                () -> seen.mergeIn(link()).getString("state").equals(state)
                        && !seen.getString("importer").isEmpty());
        return seen;
    }

    /** Waits until new responses come from exactly these instances, and requires that no request has failed so far. */
    private void awaitTraffic(String event, Set<String> instances) throws IOException {
        Set<String> expected =
                instances.stream().map(address -> "200 " + address).collect(Collectors.toSet());
        int before = responses().size();
        await("after " + event + ", requests go to " + instances, () -> {
            List<String> all = responses();
            int first = all.size() - SAMPLE;
            return first >= before && Set.copyOf(all.subList(first, all.size())).equals(expected);
        });
        List<String> all = responses();
        assertEquals(
                List.of(),
                all.stream().filter(line -> !line.startsWith("200 ")).toList(),
                "failed requests after " + event);
        System.out.printf("sites: %tT, %d requests after %s%n", System.currentTimeMillis(), all.size(), event);
    }

    /** Leaves out a line that is still being written. */
    private List<String> responses() throws IOException {
        String text = Files.readString(results);
        return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    }

    private static void await(String what, Callable<Boolean> condition) {
        Await.until(what, DistantSites.TIMEOUT_SECONDS, condition);
    }
}

package dev.rollcall.agent.testing.it;

import dev.rollcall.agent.storeclient.Program;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A voter with a DNS server, and methods to query it with dig. */
public final class DnsAgent implements AutoCloseable {
    private final AgentProcess agent;
    private final Client etcd;
    private final int dnsPort;

    /**
     * Starts the agent.
     *
     * @param environment additional settings, as {@code ROLLCALL_} variables
     */
    public DnsAgent(Path directory, Map<String, String> environment) {
        dnsPort = TestCluster.ports(1).get(0);
        agent = AgentProcess.singleVoter("dns", directory);
        Map<String, String> all = new HashMap<>(environment);
        all.put("ROLLCALL_DNS_LISTEN", "127.0.0.1:" + dnsPort);
        agent.under(List.of(), all).start();
        new AgentMonitor(agent.clientPort()).awaitReady();
        etcd = Client.builder()
                .endpoints("http://127.0.0.1:" + agent.clientPort())
                .build();
    }

    public int dnsPort() {
        return dnsPort;
    }

    public int clientPort() {
        return agent.clientPort();
    }

    public AgentProcess process() {
        return agent;
    }

    /** Registers a healthy instance on behalf of another agent. */
    public void put(String service, String id, String address, int port, String... tags) throws Exception {
        put(instance(service, id, address, port, tags));
    }

    /** Returns the record of a healthy instance in the zone eu-a. */
    public static JsonObject instance(String service, String id, String address, int port, String... tags) {
        return new JsonObject()
                .put("service", service)
                .put("id", id)
                .put("address", address)
                .put("port", port)
                .put("status", "passing")
                .put("zone", "eu-a")
                .put("tags", new JsonArray(List.of(tags)))
                .put("meta", new JsonObject().put("version", "1"))
                .put("agent", new JsonObject().put("id", "test").put("epoch", 1));
    }

    public void put(JsonObject instance) throws Exception {
        etcd.getKVClient()
                .put(
                        key(instance.getString("service"), instance.getString("id")),
                        ByteSequence.from(instance.encode(), StandardCharsets.UTF_8))
                .get(60, TimeUnit.SECONDS);
    }

    public void delete(String service, String id) throws Exception {
        etcd.getKVClient().delete(key(service, id)).get(60, TimeUnit.SECONDS);
    }

    private static ByteSequence key(String service, String id) {
        return ByteSequence.from("rollcall/instances/" + service + "/" + id, StandardCharsets.UTF_8);
    }

    /** Runs dig and returns its output. */
    public String dig(String... arguments) throws Exception {
        return digAt(dnsPort, arguments);
    }

    public String digAt(int port, String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("dig", "@127.0.0.1", "-p", "" + port, "+tries=2", "+time=10", "+nocookie"));
        command.addAll(List.of(arguments));
        return Program.run(0, command);
    }

    @Override
    public void close() {
        etcd.close();
        agent.close();
    }
}

package dev.rollcall.client.wire;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The requests with which a process keeps its instance registered.
 *
 * <p>The drain is a deregistration, for which the agent writes the status draining first. Maintenance mode would stop the timer
 * of the heartbeat, so a kill during the drain delay would leave the instance for ever.
 */
public final class AgentRegistration {
    /** Sends requests to the agent. */
    public interface Transport {
        /** Sends the body as JSON, and throws unless the status is 200. The action, such as {@code renew web-80}, is for messages. */
        void send(String action, String method, String path, Map<String, Object> body);

        /** Whether this failure of {@link #send} stands for status 404. */
        boolean isNotFound(RuntimeException failure);
    }

    private final Transport agent;
    private final String id;
    private final String instances;
    private final String path;

    /** @param id unique at the agent */
    public AgentRegistration(Transport agent, String service, String id) {
        this.agent = agent;
        this.id = id;
        this.instances = "/v1/services/" + escape(service) + "/instances/";
        this.path = instances + escape(id);
    }

    /** Returns an ID that is the same after a restart. The address is empty for that of the agent. */
    public static String defaultId(String service, String address, int port) {
        return service + (address.isEmpty() ? "" : "-" + address.replaceAll("[^A-Za-z0-9]", "-")) + "-" + port;
    }

    /** Returns a TTL check in the format of the services file. The expiry of a heartbeat deregisters the instance. */
    public static Map<String, Object> ttlCheck(
            String check, String name, Duration ttl, String status, boolean heartbeat) {
        Map<String, Object> entry = new HashMap<>(Map.of("id", check, "name", name, "initial-status", status));
        entry.put("ttl", ttl.toMillis() + "ms");
        if (heartbeat) {
            entry.putAll(Map.of("heartbeat", true, "deregister-after", "1m"));
        }
        return entry;
    }

    /** Registers an entry of the services file. An empty text stands for the default. */
    public void register(Map<String, Object> service, List<Map<String, Object>> checks) {
        Map<String, Object> entry = new HashMap<>(service);
        entry.values().removeIf(""::equals);
        entry.putAll(Map.of("id", id, "checks", checks));
        agent.send("register " + id, "PUT", path + "?scope=agent", entry);
    }

    /** Reports the status of a TTL check. Returns false if the instance has to be registered again. */
    public boolean report(String check, String status, String output) {
        return sendIfKnown(
                "renew", "PUT", path + "/checks/" + escape(check), Map.of("status", status, "output", output));
    }

    /** Sets or ends a part of the override. It takes the label of the instance, because other agents can have the same ID. */
    public void override(String label, Map<String, Object> part) {
        agent.send("override " + id, "POST", instances + escape(label) + "/override", part);
    }

    /** Returns the path of the request that the process keeps open, so that the agent notices its crash. */
    public String connectionPath() {
        return path + "/connection";
    }

    /** Returns false if the agent does not have the instance. */
    public boolean deregister() {
        return sendIfKnown("deregister", "DELETE", path, Map.of());
    }

    private boolean sendIfKnown(String action, String method, String route, Map<String, Object> body) {
        try {
            agent.send(action + " " + id, method, route, body);
            return true;
        } catch (RuntimeException e) {
            if (!agent.isNotFound(e)) {
                throw e;
            }
            return false;
        }
    }

    private static String escape(String name) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8);
    }
}

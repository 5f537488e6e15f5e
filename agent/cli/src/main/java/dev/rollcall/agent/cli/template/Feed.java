package dev.rollcall.agent.cli.template;

import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.net.Authority;
import dev.rollcall.net.Backoff;
import dev.rollcall.net.text.EventStreamParser;
import dev.rollcall.net.text.Labels;
import dev.rollcall.net.text.TargetText;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows the endpoints of one service, or the names of all services, by an event stream on a thread of its own. After a
 * failure or an unreliable list it asks the next agent. Thread-safe.
 */
final class Feed implements AutoCloseable {
    /** In place of the name of a service. */
    static final String NAMES = "";

    private static final int MAX_EVENT_BYTES = 16 << 20;

    private final String service;
    private final List<Feeds.Agent> agents;
    private final Duration emptyDelay;
    private final Runnable changed;
    private final KnownList list;
    private final Backoff backoff = new Backoff(200, 3_000, new Random());

    /** Counts the doubts, so that the timer of one does not end the next. */
    private long doubts;

    private int failures;
    private @Nullable String problem;
    private volatile boolean closed;

    /** @param changed runs after a change of the list or the problem */
    Feed(String service, List<Feeds.Agent> agents, boolean inFile, Duration emptyDelay, Runnable changed) {
        this.service = service;
        this.agents = agents;
        this.emptyDelay = emptyDelay;
        this.changed = changed;
        this.list = new KnownList(service.equals(NAMES), inFile);
    }

    void start() {
        Thread thread = new Thread(this::follow, "feed " + service);
        thread.setDaemon(true);
        thread.start();
    }

    synchronized @Nullable List<Object> get() {
        return list.get();
    }

    /** Returns why the list is not kept up to date; null if it is, or until each agent has failed. */
    synchronized @Nullable String problem() {
        return failures >= agents.size() ? problem : null;
    }

    /** The stream ends with its next event or heartbeat. */
    @Override
    public void close() {
        closed = true;
    }

    private void follow() {
        for (int agent = 0; !closed; agent = (agent + 1) % agents.size()) {
            try (InputStream stream = open(agents.get(agent))) {
                read(stream);
            } catch (IOException e) {
                failed(String.valueOf(e.getMessage()));
            } catch (RuntimeException e) {
                failed("the agent sent an invalid list: " + e);
            }
            try {
                Thread.sleep(backoff.nextDelayMs());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private InputStream open(Feeds.Agent agent) throws IOException {
        try {
            return agent.open(service.equals(NAMES) ? "/v1/services" : TargetText.path(service));
        } catch (IOException e) {
            if (!TargetText.needsLabel(String.valueOf(e.getMessage()))) {
                throw e;
            }
            return agent.open(TargetText.path(Labels.of(service)));
        }
    }

    private void read(InputStream stream) throws IOException {
        Map<String, String> names = new HashMap<>();
        boolean hasList = false;
        List<String> events = new ArrayList<>();
        EventStreamParser parser = new EventStreamParser(MAX_EVENT_BYTES, (name, data) -> events.add(data));
        byte[] buffer = new byte[8_192];
        while (!closed) {
            parser.feed(next(stream, buffer));
            for (String data : events) {
                if (!data.isEmpty()) {
                    JsonReader event = new JsonReader(new JsonObject(data));
                    received(event, service.equals(NAMES) ? names(event, names) : endpoints(event));
                    hasList = true;
                    backoff.reset();
                } else if (!hasList) {
                    throw new IOException("the agent has no list yet: it has no contact with the quorum");
                }
            }
            events.clear();
        }
    }

    private static byte[] next(InputStream stream, byte[] buffer) throws IOException {
        int length;
        try {
            length = stream.read(buffer);
        } catch (IOException brokenOrSilent) {
            length = -1;
        }
        if (length < 0) {
            throw new IOException("the connection to the agent has ended");
        }
        return Arrays.copyOf(buffer, length);
    }

    private synchronized void received(JsonReader event, List<Object> items) throws IOException {
        List<Object> before = list.get();
        boolean stale = event.flag("stale");
        if (stale || event.flag("incomplete")) {
            list.offerUnreliable(items);
            if (!Objects.equals(before, list.get())) {
                changed.run();
            }
            throw new IOException(
                    stale
                            ? "the agent has lost contact with the quorum"
                            : "the agent lacks the memory for all instances");
        }
        if (event.flag("reset")) {
            list.distrust();
        }
        if (list.offer(items)) {
            long doubt = ++doubts;
            CompletableFuture.delayedExecutor(emptyDelay.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> confirm(doubt));
        }
        if (failures > 0 || !Objects.equals(before, list.get())) {
            changed.run();
        }
        failures = 0;
    }

    private synchronized void confirm(long doubt) {
        if (doubt == doubts) {
            list.confirm();
            changed.run();
        }
    }

    private synchronized void failed(String reason) {
        list.distrust();
        problem = reason;
        // Later failures wake no update, so that an outage does not delay the changes of other lists.
        if (failures < agents.size()) {
            failures++;
            changed.run();
        }
    }

    /** Events after the first one contain only the changes. The map has the registered names by label. */
    private static List<Object> names(JsonReader event, Map<String, String> names) {
        if (event.flag("reset")) {
            names.clear();
        }
        event.texts("removed").forEach(names::remove);
        for (JsonReader summary : event.require("services").children("services")) {
            names.put(summary.text("name"), RegisteredNames.ofSummary(summary));
        }
        return List.copyOf(new TreeSet<>(names.values()));
    }

    /** As for gateways, a service without a port is no endpoint. */
    private static List<Object> endpoints(JsonReader event) {
        return event.require("endpoints").children("endpoints").stream()
                .filter(record -> record.number("port") != 0)
                .sorted(Comparator.comparing(record -> record.text("id")))
                .<Object>map(Feed::endpoint)
                .toList();
    }

    /** Templates get every field that the agent sends. */
    private static Map<String, Object> endpoint(JsonReader record) {
        Map<String, Object> fields =
                new TreeMap<>(record.require("id", "address").source().getMap());
        fields.put("name", RegisteredNames.service(record));
        fields.putIfAbsent("registeredId", record.text("id"));
        fields.put("hostport", new Authority(record.text("address"), record.number("port")).toString());
        // Agents of 0.2.0 can send the weight 0, which nginx rejects.
        fields.put("weight", Math.max(1, record.number("weight")));
        fields.put("meta", new TreeMap<>(record.textMap("meta")));
        fields.put("ports", new TreeMap<>(record.object("ports").getMap()));
        return fields;
    }
}

package dev.rollcall.agent.cli.template;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.wire.EventStream;
import dev.rollcall.client.wire.JsonMap;
import dev.rollcall.client.wire.ListFeed;
import dev.rollcall.client.wire.Listing;
import dev.rollcall.registry.model.SmallWeights;
import freemarker.template.TemplateModelException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Follows the lists that a template uses. Which ones it uses shows when it is rendered. One thread, except for {@link #wake}. */
public final class TemplateFeeds implements AutoCloseable {
    /** Each list needs a connection and a thread. */
    static final int MAX_LISTS = 500;

    /** How long a result waits for new host names. Later ones wait briefly, because that delays the drains of all services. */
    private static final Duration FIRST_LOOKUP = Duration.ofSeconds(10);

    private static final Duration LATER_LOOKUP = Duration.ofMillis(500);

    /** Longer than the timeouts of the connections, which give a more exact reason. */
    private static final Duration STREAM_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration MAX_BACKOFF = Duration.ofSeconds(3);

    private final EventStream.Agents agents;
    private final Names names;
    private final Duration emptyDelay;
    private final Consumer<String> report;
    private final Map<String, ListFeed<Object>> feeds = new LinkedHashMap<>();
    private final BlockingQueue<Boolean> changes = new ArrayBlockingQueue<>(1);
    private final ResolvedLists resolved;
    private Duration lookupTimeout = FIRST_LOOKUP;
    private boolean outage;

    /** Opens the event streams of an agent. The message of an exception is for the user. Thread-safe. */
    public interface Agent {
        InputStream open(String path) throws IOException;
    }

    /** What {@code services()} returns. */
    public enum Names {
        REGISTERED,
        LABELS;

        private List<Object> of(List<String> registered) {
            return List.copyOf(
                    this == LABELS
                            ? registered.stream().map(Labels::of).sorted().toList()
                            : registered);
        }
    }

    /** @param agents in the order of preference */
    public TemplateFeeds(List<Agent> agents, Names names, Duration emptyDelay, Consumer<String> report) {
        this.agents = new EventStream.Agents(
                agents.stream().map(BlockingSource::new).toList(), STREAM_TIMEOUT, STREAM_TIMEOUT, MAX_BACKOFF);
        this.names = names;
        this.emptyDelay = emptyDelay;
        this.report = report;
        this.resolved = new ResolvedLists(report, this::wake);
    }

    /**
     * Renders a template; returns null while one of its lists is missing.
     *
     * @param inFile whether the output has the lists of an earlier run
     */
    @Nullable
    String render(ConfigTemplate template, boolean inFile) throws IOException {
        UsedLists lists = new UsedLists(inFile);
        String text;
        try {
            text = template.render(lists);
        } catch (IOException e) {
            // The empty list in place of a missing one may be the cause.
            if (lists.complete) {
                throw e;
            }
            return null;
        } finally {
            // A result that is not complete may have skipped lists that the next one needs.
            if (feeds.size() > 2 * MAX_LISTS) {
                retain(lists.used.keySet());
            }
        }
        if (!lists.complete) {
            return null;
        }
        retain(lists.used.keySet());
        lookupTimeout = LATER_LOOKUP;
        return text;
    }

    /** The lists of one result. Each is read once, so that the endpoints and the standby are from the same event. */
    private final class UsedLists implements ConfigTemplate.Lists {
        private final Map<String, Listing<Object>> used = new LinkedHashMap<>();
        private final boolean inFile;
        private boolean complete = true;

        UsedLists(boolean inFile) {
            this.inFile = inFile;
        }

        @Override
        public List<Object> of(String service, boolean resolve) throws TemplateModelException {
            List<Object> items = listing(service).items();
            return resolve ? resolved.of(service, items, lookupTimeout) : items;
        }

        @Override
        public List<Object> standby(String service, boolean resolve) throws TemplateModelException {
            List<Object> items = listing(service).standby();
            return resolve ? resolved.of(standbyName(service), items, lookupTimeout) : items;
        }

        private Listing<Object> listing(String service) throws TemplateModelException {
            if (!used.containsKey(service)) {
                if (used.size() == MAX_LISTS) {
                    throw new TemplateModelException("a template may use at most " + MAX_LISTS + " services");
                }
                Listing<Object> list = feeds.computeIfAbsent(service, name -> start(name, inFile))
                        .get();
                complete &= list != null;
                used.put(service, list == null ? new Listing<>(List.of()) : list);
            }
            return Objects.requireNonNull(used.get(service));
        }
    }

    private static String standbyName(String service) {
        return "standby of " + service;
    }

    private ListFeed<Object> start(String service, boolean inFile) {
        Function<JsonMap, Listing<Object>> reader = service.equals(EventStream.SERVICES)
                ? ListFeed.names().andThen(names::of).andThen(Listing::new)
                : event -> Listing.ofEndpoints(event.require("endpoints"), TemplateFeeds::endpoints);
        ListFeed<Object> feed = new ListFeed<>(agents, service, reader, inFile, emptyDelay, this::wake);
        feed.start();
        return feed;
    }

    /** Converts an endpoint list into the maps that a template sees. As for gateways, a service without a port is no endpoint. */
    private static List<Object> endpoints(List<JsonMap> records) {
        List<JsonMap> shown = records.stream()
                .filter(record -> record.number("port", 0) != 0)
                .sorted(Comparator.comparing(record -> record.text("id", "")))
                .toList();
        int[] weights = weights(shown);
        return IntStream.range(0, shown.size())
                .<Object>mapToObj(at -> endpoint(shown.get(at), weights[at]))
                .toList();
    }

    private static int[] weights(List<JsonMap> records) {
        int[] sent = records.stream()
                .mapToInt(record -> (int) record.number("weight", 0))
                .toArray();
        List<String> parts =
                records.stream().map(record -> record.text("part", "")).toList();
        int[] small = Set.copyOf(parts).size() > 1 ? SmallWeights.of(sent, parts) : null;
        return small == null ? sent : small;
    }

    /** Templates get every field that the agent sends. */
    private static Map<String, Object> endpoint(JsonMap record, int weight) {
        Map<String, Object> fields =
                new TreeMap<>(record.require("id").require("address").fields());
        int port = (int) record.number("port", 0);
        fields.put("port", port);
        fields.putIfAbsent("name", record.text("service", ""));
        fields.putIfAbsent("registeredId", record.text("id", ""));
        fields.putIfAbsent("site", "");
        fields.put("hostport", new Authority(record.text("address", ""), port).toString());
        fields.put("weight", weight);
        fields.put("meta", new TreeMap<>(record.child("meta").fields()));
        fields.put("ports", new TreeMap<>(record.child("ports").fields()));
        return fields;
    }

    private void retain(Set<String> services) {
        feeds.forEach((service, feed) -> {
            if (!services.contains(service)) {
                feed.close();
            }
        });
        feeds.keySet().retainAll(services);
        Set<String> lists = new HashSet<>(services);
        services.forEach(service -> lists.add(standbyName(service)));
        resolved.retain(lists);
    }

    /** Returns why no agent sends a list that is missing; null if there is no such reason. */
    @Nullable
    String whyMissing() {
        // In this order, because a stream stores a stale list before it reports the problem.
        return problem(feeds.values().stream().filter(feed -> feed.problem() != null && feed.get() == null));
    }

    private static @Nullable String problem(Stream<ListFeed<Object>> some) {
        return some.map(ListFeed::problem).filter(Objects::nonNull).findFirst().orElse(null);
    }

    /** Reports the start and the end of an outage. */
    void reportOutage() {
        String problem = problem(feeds.values().stream());
        if (outage != (problem != null)) {
            report.accept(problem == null ? "the lists are current again" : "no current list: " + problem);
        }
        outage = problem != null;
    }

    /** Ends {@link #awaitChange}. */
    void wake() {
        changes.offer(true);
    }

    /** Returns false after the timeout. */
    boolean awaitChange(long timeoutNanos) throws InterruptedException {
        return changes.poll(timeoutNanos, TimeUnit.NANOSECONDS) != null;
    }

    @Override
    public void close() {
        retain(Set.of());
        resolved.close();
    }
}

package dev.rollcall.registry.core.imports.keys;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.core.imports.keys.FollowedPrefixes.Prefix;
import dev.rollcall.registry.core.store.InstanceWrites;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link KeyRule}s while this agent is elected, and writes what it cannot do into their report. The revision in the report
 * tells a command that its rule has taken effect. After the last rule, it deletes all keys of its own. Thread-safe.
 */
public final class FrameworkKeys {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkKeys.class);

    private static final long REVIEW_MS = 1_000;

    /** While a command may be waiting for the report. */
    private static final long QUICK_REVIEW_MS = 100;

    private static final long RETRY_MS = 5_000;

    /** Of the skipped keys that a report names. */
    private static final int MAX_SHOWN_PER_RULE = 20;

    private static final int MAX_SHOWN = 200;
    private static final int MAX_SHOWN_KEY = 256;

    private final EventLoop loop;
    private final TimedStore store;
    private final Options options;
    private volatile @Nullable Term term;
    private volatile int skipped;

    /**
     * @param hasUsers whether authentication is enabled
     * @param follow passes the endpoints of a target to a listener, on the loop. See {@link #follow}
     * @param maxBytes limit of the keys that are held
     */
    public record Options(
            String agent,
            BooleanSupplier hasUsers,
            Function<EventLoop, Probes> newProbes,
            BiFunction<String, Consumer<List<ServiceInstance>>, TableSubscription> follow,
            long drainDelayMs,
            long maxBytes) {}

    public FrameworkKeys(EventLoop loop, KeyValue store, Options options) {
        this.loop = loop;
        this.store = new TimedStore(loop, store);
        this.options = options;
    }

    /** Follows a target in a table. If the target names a port, its endpoints have no other. */
    public static TableSubscription follow(
            Lookup table, boolean hasUsers, String text, Consumer<List<ServiceInstance>> listener) {
        List<Target> candidates = Target.candidates(text);
        return Targets.OF_PROCESS.subscribe(
                hasUsers ? Targets.ownersFirst(candidates, table.directory()) : candidates,
                table::subscribe,
                (target, view, reset) -> listener.accept(view.endpoints().stream()
                        .map(one -> target.port().isEmpty()
                                ? one
                                : one.withDetails(one.details()
                                        .withAttributes(
                                                one.details().attributes().withPorts(Map.of()))))
                        .toList()));
    }

    /** @param elected condition that is true while this agent is elected */
    public void start(Compare elected) {
        loop.run(() -> {
            close();
            term = new Term(elected);
        });
    }

    /** Leaves the instances and the keys to the next agent. */
    public void stop() {
        loop.run(this::close);
    }

    private void close() {
        Term ended = term;
        term = null;
        skipped = 0;
        if (ended != null) {
            ended.close();
        }
    }

    public long heapBytes() {
        Term current = term;
        return current == null ? 0 : current.prefixes.bytes();
    }

    /** Returns the number of keys below adopted prefixes that are no instances. */
    public int skipped() {
        return skipped;
    }

    /** The work from one election until its end. */
    private final class Term {
        private final Compare elected;
        private final KeyMirror mirror;
        private final FollowedPrefixes prefixes = new FollowedPrefixes(loop, store.untimed(), options.maxBytes());
        private final Map<String, Publication> publications = new TreeMap<>();

        /** Null while the store has no rules, and this agent has nothing to clean up. */
        private @Nullable Adoption adoption;

        private boolean hasRules;
        private long revision;
        private long reportedRevision;
        private String reported = "";
        private Set<String> logged = Set.of();
        private long timer = -1;
        private boolean writing;

        Term(Compare elected) {
            this.elected = elected;
            this.mirror = KeyMirror.ofKeys(
                    loop,
                    store.untimed(),
                    List.of(KeyRule.KEY),
                    (at, changes) -> changes.forEach(change -> define(change.deleted() ? null : change.pair())),
                    (at, found) ->
                            define(found.stream().findFirst().map(Change::pair).orElse(null)));
            mirror.start();
        }

        private void define(@Nullable Pair pair) {
            revision = pair == null ? 0 : pair.modRevision();
            List<KeyRule> rules;
            try {
                rules = KeyRule.decode(pair == null ? "" : pair.value());
            } catch (InvalidServiceException unreadable) {
                LOG.warn("{} is ignored: {}", KeyRule.KEY, PlainText.escape(String.valueOf(unreadable.getMessage())));
                return;
            }
            hasRules = !rules.isEmpty();
            reported = "";
            if (adoption == null && pair == null) {
                return;
            }
            if (adoption == null) {
                adoption = new Adoption(loop, store.untimed(), prefixes, options);
            }
            adoption.define(rules.stream().filter(rule -> !rule.publishes()).toList());
            publish(rules.stream().filter(KeyRule::publishes).toList());
            reviewIn(QUICK_REVIEW_MS);
        }

        private void publish(List<KeyRule> rules) {
            Set<String> ended = new HashSet<>(publications.keySet());
            for (KeyRule rule : rules) {
                ended.remove(rule.prefix());
                Publication earlier = publications.get(rule.prefix());
                if (earlier == null || earlier.isWithdrawn() || !earlier.rule().equals(rule)) {
                    if (earlier != null) {
                        earlier.close(false);
                    }
                    publications.put(rule.prefix(), new Publication(store, elected, prefixes, rule, options));
                }
            }
            ended.forEach(
                    prefix -> Objects.requireNonNull(publications.get(prefix)).withdraw());
        }

        private void reviewIn(long delayMs) {
            loop.cancel(timer);
            timer = loop.after(delayMs, this::review);
        }

        private void review() {
            Adoption current = adoption;
            if (term != this || current == null || writing) {
                return;
            }
            current.review();
            prefixes.review();
            for (Publication one : List.copyOf(publications.values())) {
                if (one.isWithdrawn() && one.hasCaughtUp()) {
                    one.close(true);
                    publications.remove(one.rule().prefix());
                }
            }
            boolean caughtUp = (current.hasCaughtUp() || !current.problem().isEmpty())
                    && publications.values().stream().allMatch(Publication::hasCaughtUp);
            if (caughtUp && !hasRules && current.isEmpty() && publications.isEmpty()) {
                retire(current);
                return;
            }
            reportedRevision = caughtUp ? revision : reportedRevision;
            String report = report(current).encode();
            if (reportedRevision != revision) {
                reviewIn(QUICK_REVIEW_MS);
            } else if (report.equals(reported)) {
                reviewIn(REVIEW_MS);
            } else {
                writing = true;
                store.txn(List.of(elected), List.of(new Put(KeyRule.REPORT_KEY, InstanceWrites.asStored(report), 0)))
                        .onComplete(result -> {
                            writing = false;
                            reported = result.succeeded() ? report : "";
                            reviewIn(
                                    result.failed()
                                            ? RETRY_MS
                                            : reportedRevision == revision ? REVIEW_MS : QUICK_REVIEW_MS);
                        });
            }
        }

        /** If the deletion fails, the rules are read again, which leads here again. */
        private void retire(Adoption empty) {
            adoption = null;
            skipped = 0;
            Compare unchanged = new Compare(KeyRule.KEY, revision);
            List<Op> deletions = Stream.of(KeyRule.KEY, KeyRule.REPORT_KEY, Importer.stateKey(Adoption.NAME))
                    .<Op>map(Delete::new)
                    .toList();
            empty.close()
                    .compose(closed -> store.txn(List.of(elected, unchanged), deletions))
                    .onFailure(cause -> loop.after(RETRY_MS, () -> {
                        if (term == this) {
                            mirror.start();
                        }
                    }));
        }

        /** Has only what changes with a fault, so that instances come and go without a write of it. */
        private JsonObject report(Adoption current) {
            JsonObject problems = new JsonObject();
            JsonObject keys = new JsonObject();
            Set<String> lines = new LinkedHashSet<>();
            int shown = 0;
            for (Prefix prefix : current.prefixes()) {
                problems.put(prefix.rule.place(), prefix.problem().isEmpty() ? current.problem() : prefix.problem());
                JsonObject reasons = new JsonObject();
                prefix.skipped.entrySet().stream()
                        .limit(Math.min(MAX_SHOWN_PER_RULE, MAX_SHOWN - shown))
                        .forEach(one -> reasons.put(
                                one.getKey().substring(0, Math.min(one.getKey().length(), MAX_SHOWN_KEY)),
                                one.getValue()));
                shown += reasons.size();
                reasons.forEach(one -> lines.add("the key " + one.getKey() + " is not adopted: " + one.getValue()));
                if (!prefix.skipped.isEmpty()) {
                    keys.put(prefix.rule.place(), JsonObject.of("count", prefix.skipped.size(), "reasons", reasons));
                }
            }
            publications.values().forEach(one -> problems.put(one.rule().place(), one.problem()));
            problems.getMap().values().removeIf(""::equals);
            problems.forEach(one -> lines.add(one.getKey() + ": " + one.getValue()));
            lines.stream()
                    .filter(line -> !logged.contains(line))
                    .forEach(line -> LOG.warn("{}", PlainText.escape(line)));
            logged = lines;
            skipped = current.prefixes().stream()
                    .mapToInt(one -> one.skipped.size())
                    .sum();
            return JsonObject.of(
                    "revision", reportedRevision, "agent", options.agent(), "problems", problems, "skipped", keys);
        }

        void close() {
            loop.cancel(timer);
            mirror.close();
            publications.values().forEach(one -> one.close(false));
            if (adoption != null) {
                var unused = adoption.close();
            }
        }
    }
}

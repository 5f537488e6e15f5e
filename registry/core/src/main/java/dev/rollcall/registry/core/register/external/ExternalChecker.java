package dev.rollcall.registry.core.register.external;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.register.ExternalRegistration;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the checks of all external services while this agent is elected, and writes their status. Each is an {@link ExternalRegistration}
 * without a lease, so a record stays as it is while no agent is elected. Writes are conditional on the election and on the
 * definition. Thread-safe.
 */
public final class ExternalChecker {
    private static final Logger LOG = LoggerFactory.getLogger(ExternalChecker.class);

    private static final long REVIEW_MS = 2_000;
    private static final String EVICTED =
            "the external services exceed the limits of this agent: deregister some, or give the voters more memory";

    /** Half of the smallest limit of any agent. Below it, registrations need not know the limit. */
    private static final long PUBLISH_BYTES = 2 << 20;

    /** Limit of the unchecked definitions that are counted, and of the records that wait for their mark. */
    private static final int MAX_UNCHECKED = 2 * ExternalService.MAX;

    private static final int MAX_KEY_LENGTH = ExternalService.PREFIX.length() + 2 * DnsLabel.MAX_LENGTH + 1;

    private final ExternalRegistration.Factory local;
    private final KeyValue store;
    private final EventLoop loop;
    private final ExternalServices services;

    private final long maxBytes;
    private volatile @Nullable Term term;

    /** @param local provides the probes and the user of this agent */
    public ExternalChecker(ExternalRegistration.Factory local, ExternalServices services) {
        this(local, services, 2 * Footprint.maxRegistrationBytes());
    }

    ExternalChecker(ExternalRegistration.Factory local, ExternalServices services, long maxBytes) {
        this.local = local;
        this.store = local.store();
        this.loop = local.loop();
        this.services = services;
        this.maxBytes = maxBytes;
    }

    /** @param elected condition that is true while this agent is elected */
    public void start(Compare elected) {
        loop.run(() -> {
            close();
            term = new Term(elected);
        });
    }

    /** Stops the checks, and leaves the records. */
    public void stop() {
        loop.run(this::close);
    }

    /** Returns the estimated memory of the definitions that are checked. */
    public long heapBytes() {
        Term current = term;
        return current == null ? 0 : current.budget.bytes();
    }

    /** Returns the number of definitions that are not checked, because they are invalid or exceed a limit. */
    public int leftOut() {
        Term current = term;
        return current == null ? 0 : current.leftOut.size();
    }

    private void close() {
        Term ended = term;
        term = null;
        if (ended != null) {
            ended.mirror.close();
            List.copyOf(ended.checked.keySet()).forEach(ended::drop);
        }
    }

    /** The checks from one election until its end. All keys are those of definitions. */
    private final class Term {
        final Compare elected;
        final KeyMirror mirror;
        final Map<String, ExternalRegistration> checked = new HashMap<>();
        final KeyBudget budget = new KeyBudget(maxBytes, ExternalService.MAX);
        final Set<String> leftOut = ConcurrentHashMap.newKeySet();

        /** The instances whose records have to be deleted or marked. */
        final Set<String> abandoned = new LinkedHashSet<>();

        Future<?> abandoning = Future.succeededFuture();

        /** Of the definitions; 0 during a list. */
        long revision;

        /** Whether the store has the limit; null if that is unknown. */
        @Nullable
        Boolean published;

        Term(Compare elected) {
            this.elected = elected;
            this.mirror = KeyMirror.ofRange(loop, store, ExternalService.PREFIX, this::changed, Listed::new);
            mirror.start();
            loop.after(REVIEW_MS, this::review);
        }

        private final class Listed implements KeyMirror.Load {
            private final Set<String> gone = new HashSet<>(checked.keySet());

            Listed() {
                gone.addAll(leftOut);
                budget.forgetEvictions();
                revision = 0;
            }

            @Override
            public void add(List<Change> page) {
                for (Change change : page) {
                    gone.remove(change.pair().key());
                    apply(change);
                }
            }

            @Override
            public void complete(long at) {
                gone.forEach(Term.this::deleted);
                // A deregistration has two steps, and its agent may have ended between them.
                services.listed()
                        .map(instance -> ExternalService.key(instance.service(), instance.id()))
                        .filter(key -> !checked.containsKey(key))
                        .forEach(Term.this::abandon);
                reached(at);
            }
        }

        private void changed(long at, List<Change> changes) {
            changes.forEach(this::apply);
            reached(at);
        }

        private void reached(long at) {
            revision = at;
            publishLimit();
            abandonNext();
        }

        /** Repeats what has failed, and offers free space to the definitions that are left out. */
        private void review() {
            if (term != this) {
                return;
            }
            loop.after(REVIEW_MS, this::review);
            if (budget.hasSpaceAgain()) {
                mirror.relist();
            } else if (revision != 0) {
                reached(revision);
            }
        }

        private void publishLimit() {
            boolean needed = budget.bytes() > PUBLISH_BYTES;
            if (published == null || published != needed) {
                published = needed;
                String key = ExternalServices.LIMIT_KEY;
                Op change = needed ? new KeyValue.Put(key, Long.toString(maxBytes), 0) : new KeyValue.Delete(key);
                write(List.of(), List.of(change)).onFailure(cause -> loop.run(() -> published = null));
            }
        }

        private void apply(Change change) {
            String key = change.pair().key();
            if (key.length() > MAX_KEY_LENGTH) {
                return;
            }
            try {
                if (change.deleted()) {
                    deleted(key);
                } else {
                    define(change.pair(), ExternalService.decode(change.pair()));
                }
            } catch (InvalidServiceException invalid) {
                leaveOut(key, String.valueOf(invalid.getMessage()));
            }
        }

        private void define(Pair pair, ExternalService service) {
            String key = pair.key();
            ExternalRegistration earlier = checked.get(key);
            if (earlier != null && !earlier.node().equals(service.node())) {
                drop(key);
            }
            List<String> evicted = budget.put(key, service.heapBytes());
            evicted.forEach(other -> leaveOut(other, EVICTED));
            if (evicted.contains(key)) {
                return;
            }
            leftOut.remove(key);
            abandoned.remove(key);
            String name = service.service();
            String id = service.id();
            checked.computeIfAbsent(key, absent -> local.create(service, () -> expire(name, id)))
                    .define(service, List.of(elected, new Compare(key, pair.modRevision())));
        }

        private void leaveOut(String key, String reason) {
            abandon(key);
            if (leftOut.size() < MAX_UNCHECKED && leftOut.add(key)) {
                LOG.warn("{} is not checked: {}", PlainText.escape(key), reason);
            }
        }

        private void drop(String key) {
            budget.remove(key);
            ExternalRegistration known = checked.remove(key);
            if (known != null) {
                known.stop();
            }
        }

        /** The request has usually removed the record, but a client of the store may delete a definition alone. */
        private void deleted(String key) {
            ExternalRegistration known = checked.get(key);
            if (known != null) {
                known.deregister();
            }
            leftOut.remove(key);
            abandon(key);
        }

        /** Definitions that were never checked cannot fill the queue. */
        private void abandon(String key) {
            if (abandoned.size() < MAX_UNCHECKED + (checked.containsKey(key) ? ExternalService.MAX : 0)) {
                abandoned.add(key);
            }
            drop(key);
        }

        /** Changes one record at a time. One that fails goes to the end, and the next review continues. */
        private void abandonNext() {
            if (term != this || revision == 0 || abandoned.isEmpty() || !abandoning.isComplete()) {
                return;
            }
            String key = abandoned.iterator().next();
            abandoned.remove(key);
            String[] name = key.substring(ExternalService.PREFIX.length()).split("/", 2);
            abandoning = name.length < 2
                    ? Future.succeededFuture()
                    : services.abandon(name[0], name[1], revision, this::write);
            abandoning.onComplete(result -> loop.run(() -> {
                if (result.succeeded() || result.cause() instanceof InvalidServiceException) {
                    abandonNext();
                } else if (!checked.containsKey(key)) {
                    LOG.debug("{}: cannot change its record yet", PlainText.escape(key), result.cause());
                    abandoned.add(key);
                }
            }));
        }

        private Future<KeyValue.TxnResult> write(List<Compare> conditions, List<Op> operations) {
            return store.txn(
                    Stream.concat(conditions.stream(), Stream.of(elected)).toList(), operations, List.of());
        }

        private void expire(String service, String id) {
            String name = service + "/" + id;
            LOG.warn("{}: deregistered, because it has been critical for too long", name);
            Future<Void> gone = services.deregister(service, id, "", this::write);
            gone.onFailure(cause -> LOG.warn(
                    "{} is not deregistered: {}; run 'rollcall deregister {}'", name, cause.getMessage(), name));
        }
    }
}

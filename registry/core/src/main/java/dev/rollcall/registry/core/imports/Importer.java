package dev.rollcall.registry.core.imports;

import dev.rollcall.registry.core.election.RecorderElection;
import dev.rollcall.registry.core.imports.ImportWriter.Write;
import dev.rollcall.registry.core.register.InstanceRequest;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the instances of one outside source equal to that source. It writes only differences, and only while it has complete
 * lists of both sides. The records have no lease, so they outlast the importer; {@link AbandonedImports} ends them.
 *
 * <p>Any number of importers can run for a source. One is elected, if possible one that reaches the source. Confined to its loop.
 */
public final class Importer {
    /** The {@link #problem} at the start. */
    public static final String NO_LIST = "no list yet";

    private static final RecorderElection.Delay DELAY = new RecorderElection.Delay(0, 200);

    private static final KeyMirror.Load IGNORED = new KeyMirror.Load() {
        @Override
        public void add(List<Change> page) {}

        @Override
        public void complete(long revision) {}
    };

    private final EventLoop loop;
    private final KeyValue store;
    private final Options options;
    private final Source source;
    private final ReconcileQueue queue;
    private final ImportedWarmUps warmUps;
    private final ImportedOverrides overrides;
    private final KeyMirror records;
    private final KeyMirror stateMirror;
    private final Map<String, String> notes = new HashMap<>();

    private @Nullable Records stored;
    private ImportState state = ImportState.NONE;

    /** 0 if the store has no state; negative until that is known. */
    private long stateRevision = -1;

    private Future<Void> saving = Future.succeededFuture();
    private @Nullable RecorderElection election;
    private @Nullable Compare elected;
    private boolean closed;

    /**
     * @param name of the source, a DNS label
     * @param replica names this process in the key of the election
     * @param expireAfter how long the instances stay without any importer
     */
    public record Options(String name, String replica, Duration expireAfter) {}

    /** Called on the loop. */
    public interface Source {
        /** Whether it has a complete list, and receives the changes. */
        boolean isCurrent();

        /** Returns a text that no other source has; empty if it is unknown. */
        String identity();

        Set<String> services();

        /** Returns the instances that a service should have, each from {@link Importer#builder}. */
        Collection<ServiceInstance> instancesOf(String service, Stream<ServiceInstance> stored);

        /** @param problem why the store does not have these instances; empty if it has */
        void written(String service, String problem);

        /** The result of {@link Importer#isActive} may have changed. */
        void electionChanged();

        /** Returns the reply to a request for an instance. */
        default InstanceRequest accept(ServiceInstance instance, InstanceRequest request) {
            return request.accept(List.of(), 0);
        }

        /** Returns a receiver for a new list of the records of other owners, and for their changes. */
        default KeyMirror.Load others() {
            return IGNORED;
        }
    }

    public Importer(EventLoop loop, KeyValue store, Options options, Source source) {
        this.loop = loop;
        this.store = store;
        this.options = options;
        this.source = source;
        this.queue = new ReconcileQueue(loop, this::reconcile, source::written);
        this.warmUps = new ImportedWarmUps(loop, queue::add);
        this.overrides = new ImportedOverrides(loop, queue::add);
        KeyMirror.Listener listener =
                (at, changes) -> Objects.requireNonNull(stored).apply(changes, queue::add);
        this.records = KeyMirror.ofRange(loop, store, InstanceRecord.INSTANCES, listener, Records::new);
        this.stateMirror = KeyMirror.ofKeys(
                loop,
                store,
                List.of(ImportState.key(options.name())),
                (revision, changes) -> changes.forEach(change -> stateRead(change.deleted() ? null : change.pair())),
                (revision, found) ->
                        stateRead(found.isEmpty() ? null : found.get(0).pair()));
    }

    /** Starts an instance of a source. Nothing in it depends on the importer that writes it. */
    public static ServiceInstance.Builder builder(String source, String service, String id, InstanceDetails details) {
        return ServiceInstance.builder(service, id, new AgentIdentity(source, 0))
                .details(details.withOrigin(InstanceOrigin.IMPORTED));
    }

    public void start() {
        records.start();
        stateMirror.start();
    }

    /** Leaves the instances in the store, and lets another importer take over at once. */
    public Future<Void> close() {
        closed = true;
        warmUps.clear();
        overrides.clear();
        records.close();
        stateMirror.close();
        return election == null ? Future.succeededFuture() : election.close();
    }

    /** The source has a new complete list. */
    public void listed() {
        if (election != null && elected == null) {
            // Without a list, it has been waiting for better candidates.
            election.start();
        }
        review();
        reconcileAll();
    }

    /** The source has changed a service. */
    public void changed(String service) {
        queue.add(service);
    }

    public boolean isActive() {
        return elected != null;
    }

    /** Whether this importer is elected, and has tried to write all that it knows. */
    public boolean hasCaughtUp() {
        return elected != null && stored != null && queue.isIdle();
    }

    /** Returns the key that makes an agent look for the instances of a source. Delete it when the source ends for good. */
    public static String stateKey(String source) {
        return ImportState.key(source);
    }

    /** Returns short texts by service that outlast this importer. {@link Source#instancesOf} may change them. */
    public Map<String, String> notes() {
        return notes;
    }

    /** Returns the number of the source's instances in the store. */
    public int instances() {
        return stored == null
                ? 0
                : stored.services.values().stream().mapToInt(Map::size).sum();
    }

    /** Returns why this importer cannot use the store; empty if it can. */
    public String problem() {
        Throwable failure = records.failure() == null ? stateMirror.failure() : records.failure();
        if (failure != null) {
            return String.valueOf(failure.getMessage());
        }
        if (isNameTaken()) {
            return "another source has the name " + options.name()
                    + ": choose another name or, if this source replaces that one, run 'rollcall kv del "
                    + ImportState.key(options.name()) + "'";
        }
        if (election != null && election.isDenied()) {
            return "permission denied: let this user write " + ImportState.PREFIX + options.name() + "/";
        }
        return stored == null || stateRevision < 0 ? NO_LIST : "";
    }

    private boolean isNameTaken() {
        String own = source.identity();
        return !state.identity().isEmpty() && !own.isEmpty() && !own.equals(state.identity());
    }

    private void stateRead(@Nullable Pair pair) {
        state = pair == null ? ImportState.NONE : ImportState.decode(pair.value());
        stateRevision = pair == null ? 0 : pair.modRevision();
        if (elected == null) {
            notes.clear();
            notes.putAll(state.notes());
        }
        review();
    }

    /** Two sources with one name would delete each other's instances, so the later one stays out of the election. */
    private void review() {
        if (election != null && isNameTaken()) {
            election.close();
            election = null;
        } else if (election == null && !isNameTaken() && stateRevision >= 0 && !closed) {
            election =
                    new RecorderElection(loop, store, ImportState.ownerKey(options.name()), options.replica(), DELAY);
            election.preferMembers(source::isCurrent, () -> Future.succeededFuture(true));
            election.addDuty(this::setElected, () -> setElected(null));
            election.start();
        }
        saveState();
    }

    private void setElected(@Nullable Compare fence) {
        elected = fence;
        warmUps.clear();
        overrides.clear();
        source.electionChanged();
        reconcileAll();
    }

    private void reconcileAll() {
        if (stored != null && elected != null) {
            saveState();
            Stream.of(source.services(), stored.services.keySet(), notes.keySet())
                    .flatMap(Set::stream)
                    .forEach(queue::add);
        }
    }

    /** Precedes the records, because they would never expire without it. */
    private Future<Void> saveState() {
        String identity = source.identity().isEmpty() ? state.identity() : source.identity();
        ImportState wanted = new ImportState(identity, options.expireAfter().toMillis(), 0, notes);
        if (elected == null || !source.isCurrent() || (stateRevision > 0 && wanted.equals(state))) {
            return Future.succeededFuture();
        }
        if (saving.isComplete()) {
            Compare unchanged = new Compare(ImportState.key(options.name()), stateRevision);
            saving = loop.withTimeout(
                            ImportWriter.CALL_TIMEOUT_MS, wanted.write(store, options.name(), elected, unchanged))
                    .onFailure(cause -> {
                        if (cause instanceof ReconcileQueue.Outdated) {
                            stateMirror.relist();
                        }
                    })
                    .mapEmpty();
        }
        return saving;
    }

    private Future<Void> reconcile(String service) {
        if (elected == null || stored == null || !source.isCurrent()) {
            return Future.succeededFuture();
        }
        Map<String, Write> unwanted = new HashMap<>(stored.services.getOrDefault(service, Map.of()));
        List<Write> added = new ArrayList<>();
        List<Write> changed = new ArrayList<>();
        Collection<ServiceInstance> ofSource =
                source.instancesOf(service, unwanted.values().stream().map(Write::instance));
        Function<String, @Nullable ServiceInstance> storedById =
                id -> unwanted.containsKey(id) ? unwanted.get(id).instance() : null;
        for (ServiceInstance own : warmUps.apply(service, ofSource, storedById)) {
            Write known = unwanted.remove(own.id());
            if (known == null) {
                added.add(new Write(own, 0, false));
                continue;
            }
            ServiceInstance wanted = overrides.apply(own, known);
            InstanceRequest request = known.request();
            if (request != null && request.reply() == null) {
                changed.add(new Write(wanted, known.revision(), false, source.accept(wanted, request)));
            } else if (request != null || !known.instance().equals(wanted)) {
                changed.add(new Write(wanted, known.revision(), false));
            } else {
                stored.share(known, wanted);
            }
        }
        for (Write gone : unwanted.values()) {
            boolean drained = gone.instance().status() == Status.DRAINING;
            changed.add(drained ? gone.deletion() : gone.draining("removed from " + options.name()));
        }
        return write(new ImportWriter(loop, store, options.name(), List.of(elected)), added, changed);
    }

    /** New instances come first, so that no list is empty in between. A full store still takes dead instances out of traffic. */
    private Future<Void> write(ImportWriter writer, List<Write> added, List<Write> changed) {
        List<String> problems = new ArrayList<>();
        Consumer<ServiceInstance> taken = other -> problems.add(
                other.agent().id() + " has registered the id " + other.id() + ": deregister that instance");
        Function<Throwable, Future<Void>> continueIfFull = cause -> {
            problems.add(String.valueOf(cause.getMessage()));
            return cause instanceof KeyValueException refused && refused.isFull()
                    ? Future.succeededFuture()
                    : Future.failedFuture(cause);
        };
        List<Write> dead = changed.stream()
                .filter(write -> !write.instance().isEndpoint())
                .map(Write::deletion)
                .toList();
        return saveState()
                .compose(saved -> writer.write(added, taken))
                .recover(continueIfFull)
                .compose(done -> writer.write(changed, taken))
                .recover(cause -> continueIfFull.apply(cause).compose(full -> writer.write(dead, taken)))
                .compose(done -> problems.isEmpty() ? Future.succeededFuture() : Future.failedFuture(problems.get(0)));
    }

    /** The stored records of this source, by service and id. */
    private final class Records implements KeyMirror.Load {
        final Map<String, Map<String, Write>> services = new HashMap<>();
        private final KeyMirror.Load others = source.others();

        void apply(List<Change> changes, Consumer<String> affected) {
            for (Change change : changes) {
                String key = change.pair().key();
                String[] name = key.substring(InstanceRecord.INSTANCES.length()).split("/", 2);
                Write own = ImportWriter.own(options.name(), change.pair());
                Map<String, Write> known = services.get(name[0]);
                if (own == null) {
                    others.add(List.of(change));
                }
                if (own != null) {
                    services.computeIfAbsent(name[0], service -> new TreeMap<>())
                            .put(own.instance().id(), own);
                    affected.accept(name[0]);
                } else if (known != null && name.length == 2 && known.remove(name[1]) != null) {
                    services.remove(name[0], Map.of());
                    affected.accept(name[0]);
                }
            }
        }

        /** Replaces a decoded record by the equal instance of the source, which saves its memory and each further comparison. */
        @SuppressWarnings("ReferenceEquality")
        void share(Write known, ServiceInstance equal) {
            if (known.instance() != equal) {
                Objects.requireNonNull(services.get(equal.service()))
                        .put(equal.id(), new Write(equal, known.revision(), false));
            }
        }

        @Override
        public void add(List<Change> page) {
            apply(page, service -> {});
        }

        @Override
        public void complete(long revision) {
            stored = this;
            others.complete(revision);
            reconcileAll();
        }
    }
}

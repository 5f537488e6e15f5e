package dev.rollcall.registry.local;

import dev.rollcall.net.store.KeyMirror;
import dev.rollcall.net.text.PlainText;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.mirror.StoreSource;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Change;
import dev.rollcall.registry.port.KeyValue.Compare;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the checks of all external services while this agent is elected, and writes their status. Each is a {@link Registration}
 * without a lease, so a record stays as it is while no agent is elected. Writes are conditional on the election and on the
 * definition. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ExternalChecker {
    private static final Logger LOG = LoggerFactory.getLogger(ExternalChecker.class);

    private final Registration.Shared agent;
    private final EventLoopExecutor loop;
    private final ExternalServices services;

    /** By key of the definition. */
    private final Map<String, Checked> checked = new HashMap<>();

    private @Nullable KeyMirror<Change> mirror;
    private long usedBytes;
    private volatile int leftOut;
    private final Set<String> leftOutKeys = new HashSet<>();

    private static final class Checked {
        final HostAddresses addresses = new HostAddresses();
        final Compare elected;
        final String node;
        final Registration registration;
        Compare unchanged;

        Checked(
                Registration.Shared agent,
                Registration.Owner owner,
                Compare elected,
                Pair pair,
                ExternalService service) {
            this.elected = elected;
            this.node = service.node();
            this.unchanged = new Compare(pair.key(), pair.modRevision());
            this.registration = new Registration(
                    new Registration.Shared(
                            agent.loop(),
                            agent.store(),
                            null,
                            () -> List.of(this.elected, unchanged),
                            agent.watchStarts(),
                            agent.retries(),
                            agent.probes(),
                            new AgentIdentity(node, 0),
                            addresses,
                            agent.user(),
                            owner),
                    service.definition(),
                    false);
        }
    }

    /** @param local provides the probes and the user of this agent */
    public ExternalChecker(LocalServices local, ExternalServices services) {
        this.agent = local.shared();
        this.loop = agent.loop();
        this.services = services;
    }

    /** @param elected condition that is true while this agent is elected */
    public void start(Compare elected) {
        loop.run(() -> {
            close();
            mirror = KeyMirror.ofRange(
                    loop,
                    StoreSource.ofPrefix(agent.store(), ExternalService.PREFIX),
                    (revision, changes) -> changes.forEach(change -> apply(elected, change)),
                    () -> new Listed(elected));
            mirror.start();
        });
    }

    /** Stops the checks, and leaves the records. */
    public void stop() {
        loop.run(this::close);
    }

    /** Returns the number of definitions that are not checked, because they are invalid or exceed a limit. */
    public int leftOut() {
        return leftOut;
    }

    private void close() {
        if (mirror != null) {
            mirror.close();
        }
        List.copyOf(checked.keySet()).forEach(this::drop);
        leftOutKeys.clear();
        leftOut = 0;
    }

    private final class Listed implements KeyMirror.Load<Change> {
        private final Compare elected;
        private final Set<String> gone = new HashSet<>(checked.keySet());

        Listed(Compare elected) {
            this.elected = elected;
            leftOutKeys.clear();
        }

        @Override
        public void add(List<Change> page) {
            for (Change change : page) {
                gone.remove(change.pair().key());
                apply(elected, change);
            }
        }

        @Override
        public void complete(long revision) {
            gone.forEach(ExternalChecker.this::deleted);
            // A deregistration has two steps, and its agent may have ended between them.
            services.listed()
                    .filter(instance -> !checked.containsKey(ExternalService.key(instance.service(), instance.id())))
                    .limit(ExternalService.MAX)
                    .forEach(instance -> removeRecord(instance.service(), instance.id()));
            leftOut = leftOutKeys.size();
        }
    }

    private void apply(Compare elected, Change change) {
        String key = change.pair().key();
        leftOutKeys.remove(key);
        try {
            if (change.deleted()) {
                deleted(key);
            } else {
                define(elected, change.pair(), ExternalService.decode(change.pair()));
            }
        } catch (InvalidServiceException invalid) {
            drop(key);
            if (leftOutKeys.size() < ExternalService.MAX && leftOutKeys.add(key)) {
                LOG.warn("{} is not checked: {}", PlainText.escape(key), invalid.getMessage());
            }
        }
        leftOut = leftOutKeys.size();
    }

    private void define(Compare elected, Pair pair, ExternalService service) {
        ServiceDefinition definition = service.definition();
        Checked known = checked.get(pair.key());
        if (known != null && !known.node.equals(service.node())) {
            drop(pair.key());
            known = null;
        }
        long bytes = usedBytes + definition.heapBytes() - (known == null ? 0 : known.registration.heapBytes());
        if (bytes > 2 * Footprint.maxRegistrationBytes() || (known == null && checked.size() >= ExternalService.MAX)) {
            throw new InvalidServiceException(
                    "the external services exceed the limits of this agent: deregister some, or give the voters more memory");
        }
        usedBytes = bytes;
        if (known == null) {
            known = new Checked(agent, new Owner(), elected, pair, service);
            checked.put(pair.key(), known);
        }
        known.unchanged = new Compare(pair.key(), pair.modRevision());
        known.addresses.setHost(service.nodeAddress());
        known.registration.defineExternal(service);
    }

    private void drop(String key) {
        Checked known = checked.remove(key);
        if (known != null) {
            usedBytes -= known.registration.heapBytes();
            var unused = known.registration.stop();
        }
    }

    /** The request has usually removed the record, but a client of the store may delete a definition alone. */
    private void deleted(String key) {
        Checked known = checked.get(key);
        if (known != null) {
            Registration registration = known.registration;
            var unused = registration.deregister();
            drop(key);
            removeRecord(registration.service(), registration.id());
        }
    }

    private void removeRecord(String service, String id) {
        warnOnFailure(service + "/" + id, services.removeRecord(service, id, this::write));
    }

    private Future<KeyValue.TxnResult> write(List<Compare> conditions, List<Op> operations) {
        return agent.store().txn(conditions, operations, List.of());
    }

    private static void warnOnFailure(String instance, Future<Void> removal) {
        removal.onFailure(cause -> LOG.warn(
                "{} is not deregistered: {}; run 'rollcall deregister {}'", instance, cause.getMessage(), instance));
    }

    private final class Owner implements Registration.Owner {
        @Override
        public void criticalTooLong(Registration registration) {
            LOG.warn("{}: deregistered, because it has been critical for too long", registration.name());
            warnOnFailure(
                    registration.name(),
                    services.deregister(registration.service(), registration.id(), "", ExternalChecker.this::write));
        }

        /** The record has all of the state. */
        @Override
        public Future<Void> save(Registration registration) {
            return Future.succeededFuture();
        }

        @Override
        public long drainDelayMs() {
            return agent.owner().drainDelayMs();
        }
    }
}

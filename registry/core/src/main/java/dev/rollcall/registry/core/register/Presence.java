package dev.rollcall.registry.core.register;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.LeaseState;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.table.ClientUses;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link AgentRecord} of this agent in the store. It shares the lease of the instances with the default TTL, and is
 * written only when it changes, so an agent with such an instance makes no further call at rest. Thread-safe.
 */
public final class Presence {
    private static final Logger LOG = LoggerFactory.getLogger(Presence.class);
    private static final long FIRST_DELAY_MS = 200;
    private static final long MIN_INTERVAL_MS = 2_000;
    private static final long DENIED_MS = 60_000;
    private static final long EXPIRE_USES_MS = 300_000;

    private final EventLoop loop;
    private final OwnedInstance.Shared shared;
    private final Registrations registrations;
    private final LocalNode node;
    private final Handover handover;
    private final ClientUses clientUses;
    private final Supplier<Future<Void>> expiry;
    private final Self self;
    private final String key;
    private final Backoff backoff;
    private final FleetCount fleet;
    private final SharedLease.Holder holder = new Holder();

    private @Nullable SharedLease lease;
    private Future<Void> writing = Future.succeededFuture();

    /** The value and the lease of the last write; empty if the store may have others. */
    private String written = "";

    private String seenAs = "";
    private AgentTrust trust = AgentTrust.NONE;
    private boolean warnedOfNat;
    private long writtenRevision;
    private long notBeforeNanos;
    private long timer = -1;
    private long dueNanos;
    private boolean started;
    private boolean stopped;
    private boolean denied;

    /**
     * What the configuration says about this agent.
     *
     * @param user whose prefix has the record; empty for none
     */
    public record Self(String user, String zone, String version, Supplier<String> role) {}

    Presence(
            OwnedInstance.Shared shared,
            Registrations registrations,
            LocalNode node,
            Handover handover,
            FleetCount fleet,
            ClientUses clientUses,
            Supplier<Future<Void>> expiry,
            Self self) {
        this.shared = shared;
        this.loop = shared.loop();
        this.registrations = registrations;
        this.node = node;
        this.handover = handover;
        this.clientUses = clientUses;
        this.expiry = expiry;
        this.self = self;
        this.key = AgentRecord.key(self.user(), shared.agent());
        this.backoff = new Backoff(500, 10_000, loop.random());
        this.notBeforeNanos = loop.nanoTime();
        this.fleet = fleet;
    }

    /** Starts to write the record, unless that has been done. */
    public void start() {
        loop.run(() -> {
            if (!started) {
                started = true;
                handover.awaitAgentRecord(() -> denied || !written.isEmpty());
                registrations.onChange(this::changed);
                clientUses.onNew(this::usesChanged);
                expireUses();
                if (handover.isInherited()) {
                    changed(); // the handover ends with this write
                }
            }
        });
    }

    /** Deletes the record or hands it over, so that the agent does not count as vanished. Never fails. */
    public Future<Void> stop() {
        return loop.call(() -> {
            stopped = true;
            if (!started || denied) {
                return Future.succeededFuture();
            }
            boolean handsOver = handover.beginStop();
            if (handsOver && shared.leases().handoverLease() == 0) {
                return leave();
            }
            List<Op> writes = handsOver
                    ? puts(record().encode(), shared.leases().handoverLease())
                    : List.of(new Delete(key), new Delete(key + AgentRecord.ALIVE));
            return loop.timed(writing.transform(done -> shared.store().txn(List.of(), writes, List.of())))
                    .transform(done -> leave());
        });
    }

    /** @param address what the members see in place of the address of this container; empty if there is no such NAT */
    public void setSeenAs(String address) {
        loop.run(() -> {
            boolean differs = !address.equals(seenAs);
            seenAs = address;
            if (differs && started) {
                changed();
            }
        });
    }

    /** Sets what the record says about certificates. Only a change causes a write. */
    public void setTrust(AgentTrust current) {
        loop.run(() -> {
            boolean differs = !current.equals(trust);
            trust = current;
            if (differs && started) {
                changed();
            }
        });
    }

    /** Returns the record as this agent would write it now. */
    public Future<AgentRecord> current() {
        return loop.call(() -> Future.succeededFuture(record()));
    }

    private AgentRecord record() {
        List<OwnedInstance> all = registrations.all();
        List<String> uses = clientUses.names();
        Stream<String> services = all.stream().map(OwnedInstance::service).distinct();
        return new AgentRecord(
                shared.agent().id(),
                shared.addresses().lastKnown(),
                self.role().get(),
                self.zone(),
                self.version(),
                Instant.ofEpochMilli(shared.agent().epoch()),
                services.sorted().limit(AgentRecord.MAX_NAMES).toList(),
                all.size(),
                uses.stream().limit(AgentRecord.MAX_NAMES).toList(),
                uses.size() > AgentRecord.MAX_NAMES,
                null,
                node.state(),
                all.stream()
                        .filter(one -> one.reconciler().isInConflict())
                        .map(OwnedInstance::name)
                        .limit(AgentRecord.MAX_CONFLICTS)
                        .toList(),
                shared.site().datacenter(),
                all.stream().anyMatch(one -> one.declared().address() == null) ? seenAs : "",
                trust);
    }

    private void warnOfNat(AgentRecord record) {
        if (!warnedOfNat && !record.seenAs().isEmpty()) {
            warnedOfNat = true;
            LOG.warn(
                    "services are registered at {}, but the members see this agent at {}: other hosts cannot reach an address behind"
                            + " NAT, as in Docker's default bridge; publish the port of the service, and set --service-address {}",
                    record.address(),
                    record.seenAs(),
                    record.seenAs());
        }
    }

    private void expireUses() {
        if (!stopped) {
            fleet.refreshIfDue();
            expiry.get().onComplete(done -> usesChanged());
            loop.after(EXPIRE_USES_MS, this::expireUses);
        }
    }

    /** With thousands of agents, their instances and lists come first. */
    private void changed() {
        loop.run(() -> writeWithin(shared.crowd().jitterMs()));
    }

    /** Only people read the services in use, so many agents take longer to report them, and need fewer writes. */
    private void usesChanged() {
        loop.run(() -> writeWithin(shared.crowd().routineMs()));
    }

    private void writeWithin(long jitterMs) {
        long nowNanos = loop.nanoTime();
        long waitMs = Math.max(FIRST_DELAY_MS, TimeUnit.NANOSECONDS.toMillis(notBeforeNanos - nowNanos));
        if (timer == -1 || TimeUnit.NANOSECONDS.toMillis(dueNanos - nowNanos) > waitMs + jitterMs) {
            long delayMs = waitMs + loop.random().nextLong(jitterMs + 1);
            loop.cancel(timer);
            dueNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(delayMs);
            timer = loop.after(delayMs, this::write);
        }
    }

    private void write() {
        timer = -1;
        if (stopped) {
            return;
        }
        if (!writing.isComplete()
                || notBeforeNanos - loop.nanoTime() > 0
                || shared.store().pacing().isUnderway()) {
            changed();
            return;
        }
        SharedLease joined = shared.leases().join(ServiceDefinition.DEFAULT_TTL_SECONDS, holder);
        lease = joined;
        writing = (joined.id() == 0 ? joined.grant() : Future.<Void>succeededFuture())
                .compose(granted -> write(joined))
                .onFailure(this::failed);
    }

    private Future<Void> write(SharedLease joined) {
        long id = joined.id();
        AgentRecord record = record();
        warnOfNat(record);
        String value = record.encode();
        if (id == 0 || stopped) {
            return Future.failedFuture("the lease is gone");
        }
        if (written.equals(value + id)) {
            return Future.succeededFuture();
        }
        written = "";
        return loop.timed(shared.store().txn(List.of(), puts(value, id), List.of()))
                .onFailure(cause -> {
                    if (cause instanceof KeyValueException refused && refused.isLeaseNotFound()) {
                        joined.notFound(id);
                    }
                })
                .map(result -> {
                    written = value + id;
                    writtenRevision = result.revision();
                    denied = false;
                    backoff.reset();
                    waitFor(MIN_INTERVAL_MS);
                    return null;
                });
    }

    private List<Op> puts(String record, long leaseId) {
        String state = stopped ? AgentRecord.HANDED_OVER : "";
        return List.of(new Put(key, record, 0), new Put(key + AgentRecord.ALIVE, state, leaseId));
    }

    private void failed(Throwable cause) {
        if (cause instanceof KeyValueException refused && refused.isDenied()) {
            if (!denied) {
                LOG.info(
                        "this agent is missing in 'rollcall agents': its user needs write permission on {}",
                        AgentRecord.prefixOf(self.user()));
            }
            denied = true;
            var unused = leave();
            waitFor(DENIED_MS);
        } else {
            waitFor(backoff.nextDelayMs());
        }
        changed();
    }

    private void waitFor(long delayMs) {
        notBeforeNanos = loop.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    }

    private Future<Void> leave() {
        SharedLease joined = lease;
        lease = null;
        return joined == null ? Future.succeededFuture() : joined.leave(holder);
    }

    private final class Holder implements SharedLease.Holder {
        @Override
        public List<String> keys() {
            return List.of(key + AgentRecord.ALIVE);
        }

        @Override
        public void compare(long id, Set<String> attached) {
            if (!attached.containsAll(keys())) {
                leaseLost();
            }
        }

        @Override
        public long digest(long id) {
            return written.isEmpty() ? 0 : LeaseState.digestOf(writtenRevision);
        }

        @Override
        public void leaseLost() {
            written = "";
            changed();
        }
    }
}

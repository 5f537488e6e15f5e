package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.register.RequestFailedException.Kind;
import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Changes any instance and reads its checks, whichever agent owns it. An instance of this agent needs no store; the owner of any
 * other gets an {@link InstanceRequest}. Futures fail with {@link RequestFailedException} or an error of the store. Thread-safe.
 */
public final class InstanceRequests {
    /** Maximum number of requests that wait for an owner. */
    private static final int MAX_OPEN = 64;

    private static final long CALL_TIMEOUT_MS = 5_000;
    private static final long OWNER_TIMEOUT_MS = 8_000;
    private static final long TABLE_TIMEOUT_MS = 2_000;
    private static final long BUSY_RETRY_MS = 50;

    /** After this time, a request that its owner has not accepted gives way to another one. */
    private static final long BUSY_MS = 3_000;

    /** Any client of the store can write a reply. */
    private static final long MAX_DRAIN_DELAY_MS = TimeUnit.HOURS.toMillis(1);

    private final EventLoop loop;
    private final TimedStore store;
    private final String agent;
    private final LocalInstances local;
    private final LocalModes modes;
    private final ReadBarrier barrier;

    private int open;

    /** @param store reads and watches the records */
    public InstanceRequests(
            EventLoop loop, KeyValue store, String agent, LocalInstances local, LocalModes modes, ReadBarrier barrier) {
        this.loop = loop;
        this.store = new TimedStore(loop, store);
        this.agent = agent;
        this.local = local;
        this.modes = modes;
        this.barrier = barrier;
    }

    /** Changes the override of an instance. Returns the instance when its owner has saved and applied the change. */
    public Future<ServiceInstance> override(String service, String id, OverrideChange change, StoreWriter writer) {
        return apply(service, id, change, writer).map(Applied::instance);
    }

    /** Like {@link #override}, and then waits for the drain delay of the owner. */
    public Future<ServiceInstance> overrideAndWait(
            String service, String id, OverrideChange change, StoreWriter writer) {
        return apply(service, id, change, writer)
                .compose(applied -> after(applied.drainDelayMs()).map(applied.instance()));
    }

    /** Waits for the drain delay of this agent. */
    public Future<Void> awaitDrainDelay() {
        return after(modes.drainDelayMs());
    }

    private Future<Void> after(long delayMs) {
        return loop.call(() -> Future.future(passed -> loop.after(delayMs, passed::complete)));
    }

    /** Returns a new record with the request of the one that it replaces, so that the owner still receives that. */
    public static String keepRequest(String replaced, String record) {
        InstanceRequest open = InstanceRequest.in(replaced);
        return open == null ? record : open.addTo(record);
    }

    private record Applied(ServiceInstance instance, long drainDelayMs) {}

    /** @param record with the reply, or after the change */
    private record Reply(Pair record, long drainDelayMs) {}

    private Future<Applied> apply(String service, String id, OverrideChange change, StoreWriter writer) {
        return local.find(service, id).compose(own -> {
            if (isOwned(own)) {
                return modes.override(service, id, change).compose(saved -> awaitOwn(service, id));
            }
            return send(service, id, change, "", writer).compose(reply -> {
                Pair record = reply.record();
                ServiceInstance changed = InstanceRecord.decode(record.key(), record.value());
                return shown(service, record.modRevision()).map(new Applied(changed, reply.drainDelayMs()));
            });
        });
    }

    private static boolean isOwned(Optional<LocalService> own) {
        return own.isPresent() && own.get().state() != RegistrationState.CONFLICT;
    }

    private Future<Applied> awaitOwn(String service, String id) {
        String late = "the agent has saved the change, and writes it when the store is available";
        return local.awaitWritten(service, id, CALL_TIMEOUT_MS)
                .recover(cause -> Future.failedFuture(cause instanceof TimeoutException ? unavailable(late) : cause))
                .compose(revision -> shown(service, revision))
                .compose(shown -> local.find(service, id))
                .map(own -> own.orElseThrow(() -> unknown(service + "/" + id)).instance())
                .map(instance -> new Applied(instance, modes.drainDelayMs()));
    }

    private Future<Void> shown(String service, long revision) {
        return barrier.awaitRevision(service, revision, TABLE_TIMEOUT_MS).otherwiseEmpty();
    }

    /** Returns the checks of an instance with their current output. */
    public Future<JsonArray> checks(String service, String id, StoreWriter writer) {
        return local.find(service, id).compose(own -> {
            if (isOwned(own)) {
                return Future.succeededFuture(InstanceRequest.toJson(own.get().checks()));
            }
            SealedText receiver = new SealedText();
            return send(service, id, OverrideChange.NONE, receiver.publicKey(), writer)
                    .map(reply -> open(receiver, reply.record()));
        });
    }

    private static JsonArray open(SealedText receiver, Pair accepted) {
        if (takesNoRequests(InstanceRecord.decode(accepted.key(), accepted.value()))) {
            return new JsonArray();
        }
        try {
            InstanceRequest request = Objects.requireNonNull(InstanceRequest.in(accepted.value()));
            return new JsonArray(receiver.open(String.valueOf(request.reply())));
        } catch (GeneralSecurityException | DecodeException forged) {
            throw unavailable("the reply of the instance's agent is not valid: try again");
        }
    }

    /** Of all importers, only that of adopted keys is an agent. */
    private static boolean takesNoRequests(ServiceInstance instance) {
        return instance.details().imported() && !instance.agent().equals(AgentIdentity.ADOPTED);
    }

    private static RequestFailedException unavailable(String message) {
        return new RequestFailedException(Kind.UNAVAILABLE, message);
    }

    private static RequestFailedException conflict(String message) {
        return new RequestFailedException(Kind.CONFLICT, message);
    }

    private static RequestFailedException unknown(String name) {
        return new RequestFailedException(
                Kind.UNKNOWN, "there is no instance " + name + ": 'rollcall instances' lists the ids");
    }

    private Future<Reply> send(String service, String id, OverrideChange change, String publicKey, StoreWriter writer) {
        return loop.call(() -> {
            if (open >= MAX_OPEN) {
                throw unavailable(MAX_OPEN + " requests wait for other agents: try again");
            }
            open++;
            String requestId = agent + "-" + Long.toHexString(loop.random().nextLong());
            InstanceRequest request = new InstanceRequest(requestId, change, publicKey, null, 0);
            Exchange exchange = new Exchange(service, id, request, writer);
            exchange.offer();
            return exchange.result.future().andThen(ended -> {
                open--;
                exchange.stopWaiting();
            });
        });
    }

    /** One request, from its first write to its result. */
    private final class Exchange {
        private final Promise<Reply> result = Promise.promise();
        private final long startNanos = loop.nanoTime();
        private final String name;
        private final String key;
        private final InstanceRequest request;
        private final StoreWriter writer;

        private @Nullable KeyMirror mirror;
        private long timer = -1;
        private boolean accepted;
        private long drainDelayMs;

        Exchange(String service, String id, InstanceRequest request, StoreWriter writer) {
            this.name = service + "/" + id;
            this.key = InstanceRecord.instanceKey(service, id);
            this.request = request;
            this.writer = writer;
        }

        private long elapsedMs() {
            return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - startNanos);
        }

        void offer() {
            new CompareAndRetry(MAX_OPEN, this::busy)
                    .run(() -> read().compose(this::offer))
                    .onFailure(cause -> result.tryFail(
                            cause instanceof KeyValueException refused && refused.isFull()
                                    ? unavailable("the store has no space for a request to the agent of " + name + " ("
                                            + cause.getMessage() + "): send it to that agent, or free space")
                                    : cause));
        }

        private RequestFailedException busy() {
            return unavailable(name + " is busy with other requests" + unchanged() + ": try again");
        }

        private Future<Pair> read() {
            return store.find(key).map(found -> found.orElseThrow(() -> unknown(name)));
        }

        private Future<Void> offer(Pair record) {
            if (elapsedMs() > OWNER_TIMEOUT_MS) {
                return Future.failedFuture(busy());
            }
            ServiceInstance instance = InstanceRecord.decode(key, record.value());
            String agent = instance.agent().id();
            if (takesNoRequests(instance)) {
                if (request.publicKey().isEmpty()) {
                    throw conflict(name + " is imported from " + agent
                            + ": change it there, or move its traffic with 'rollcall split'");
                }
                result.tryComplete(new Reply(record, 0));
                return Future.succeededFuture();
            }
            InstanceRequest other = InstanceRequest.in(record.value());
            if (other != null && (other.reply() != null || elapsedMs() < BUSY_MS)) {
                loop.after(BUSY_RETRY_MS, this::offer);
                return Future.succeededFuture();
            }
            return replace(record.modRevision(), request.addTo(record.value()))
                    .compose(written -> CompareAndRetry.ifWritten(written.succeeded(), written.revision()))
                    .onSuccess(revision -> awaitOwner(revision, agent, record.value()))
                    .mapEmpty();
        }

        private Future<KeyValue.TxnResult> replace(long revision, String record) {
            return loop.timed(
                    writer.write(List.of(new Compare(key, revision)), List.of(new Put(key, record, Put.SAME_LEASE))));
        }

        private void awaitOwner(long revision, String agent, String record) {
            KeyMirror.Listener listener = (at, changes) -> changes.forEach(change -> changed(change, agent));
            mirror = KeyMirror.ofKeyChanges(loop, store.untimed(), key, listener, revision);
            mirror.start();
            timer = loop.after(OWNER_TIMEOUT_MS, () -> withdraw(revision, agent, record));
        }

        private void withdraw(long revision, String agent, String record) {
            stopWaiting();
            // After a restore, another record can have the same revision.
            read().compose(stored -> stored.value().equals(request.addTo(record))
                            ? replace(revision, InstanceRequest.removeFrom(record))
                            : Future.failedFuture("the record has changed"))
                    .onComplete(withdrawn -> result.tryFail(unavailable(
                            withdrawn.succeeded() && withdrawn.result().succeeded()
                                    ? "the agent " + agent + " of " + name + " does not respond" + unchanged()
                                            + ": see 'rollcall agents'"
                                    : "the agent " + agent + " has not confirmed the request for " + name
                                            + " in time, but may still apply it")));
        }

        private void changed(Change change, String agent) {
            if (mirror == null) {
                return;
            }
            if (change.deleted()) {
                result.tryFail(unknown(name));
                return;
            }
            Pair record = change.pair();
            InstanceRequest found = InstanceRequest.in(record.value());
            if (found != null && found.id().equals(request.id())) {
                accepted = found.reply() != null;
                drainDelayMs = Math.min(found.drainDelayMs(), MAX_DRAIN_DELAY_MS);
                if (accepted && !request.publicKey().isEmpty()) {
                    result.tryComplete(new Reply(record, drainDelayMs));
                }
            } else if (accepted) {
                result.tryComplete(new Reply(record, drainDelayMs));
            } else if (found != null) {
                stopWaiting();
                offer();
            } else {
                result.tryFail(conflict("the agent " + agent + " has overwritten the request for " + name + unchanged()
                        + ": try again"));
            }
        }

        private String unchanged() {
            return request.publicKey().isEmpty() ? ", and nothing was changed" : "";
        }

        void stopWaiting() {
            loop.cancel(timer);
            if (mirror != null) {
                mirror.close();
                mirror = null;
            }
        }
    }
}

package dev.rollcall.registry.core.imports;

import dev.rollcall.registry.core.register.InstanceRequest;
import dev.rollcall.registry.core.store.InstanceWrites;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the records of one source in batches, and never one of another owner.
 *
 * @param fence conditions of each batch, which fail when another process has taken over
 */
record ImportWriter(EventLoop loop, KeyValue store, String source, List<Compare> fence) {
    static final long CALL_TIMEOUT_MS = 10_000;

    /** An instance has two keys, and etcd allows 128 operations. */
    private static final int BATCH = 60;

    /**
     * @param revision of the stored record; 0 if there is none
     * @param request in the record; null for none
     */
    record Write(
            ServiceInstance instance,
            long revision,
            boolean deletes,
            @Nullable InstanceRequest request) {
        Write(ServiceInstance instance, long revision, boolean deletes) {
            this(instance, revision, deletes, null);
        }

        /** The history and the protection take an instance for lost unless it was draining before its deletion. */
        Write draining(String reason) {
            return new Write(instance.withStatus(Status.DRAINING), revision, false).withReason(reason);
        }

        Write withReason(String reason) {
            return new Write(instance.withDetails(instance.details().withReason(reason)), revision, false);
        }

        Write deletion() {
            return new Write(instance, revision, true);
        }

        String key() {
            return InstanceRecord.instanceKey(instance.service(), instance.id());
        }

        Stream<Op> operations() {
            if (deletes) {
                return InstanceWrites.delete(instance.service(), instance.id()).stream();
            }
            String record = InstanceRecord.encode(instance).encode();
            return InstanceWrites.put(instance, request == null ? record : request.addTo(record), 0).stream();
        }
    }

    /** Returns a record of a source as the write that would repeat it; null for any other pair. */
    static @Nullable Write own(String source, Pair pair) {
        ServiceInstance instance =
                pair.value().contains("\"imported\"") ? InstanceRecord.decodeOrNull(pair.key(), pair.value()) : null;
        if (instance == null || !instance.details().imported()) {
            return null;
        }
        return instance.agent().id().equals(source)
                ? new Write(instance, pair.modRevision(), false, InstanceRequest.in(pair.value()))
                : null;
    }

    /** @param taken gets each instance whose id another owner has */
    Future<Void> write(List<Write> writes, Consumer<ServiceInstance> taken) {
        return writes.isEmpty() ? Future.succeededFuture() : Future.future(done -> writeFrom(0, writes, taken, done));
    }

    private void writeFrom(int first, List<Write> writes, Consumer<ServiceInstance> taken, Promise<Void> done) {
        List<Write> batch = writes.subList(first, Math.min(first + BATCH, writes.size()));
        send(batch)
                .compose(result -> result.succeeded()
                        ? Future.succeededFuture(result)
                        : send(remaining(batch, result.found(), taken)))
                .onFailure(done::fail)
                .onSuccess(result -> {
                    if (!result.succeeded()) {
                        done.fail(new ReconcileQueue.Outdated());
                    } else if (first + BATCH < writes.size()) {
                        writeFrom(first + BATCH, writes, taken, done);
                    } else {
                        done.complete();
                    }
                });
    }

    private Future<KeyValue.TxnResult> send(List<Write> batch) {
        List<Compare> conditions = new ArrayList<>(fence);
        batch.forEach(write -> conditions.add(new Compare(write.key(), write.revision())));
        List<Op> reads = batch.stream().<Op>map(write -> new Get(write.key())).toList();
        List<Op> writes = batch.stream().flatMap(Write::operations).toList();
        return loop.withTimeout(CALL_TIMEOUT_MS, store.txn(conditions, writes, reads));
    }

    /** Returns the writes that are still needed, with the revisions that the store has. An invalid record has no owner. A request is neither repeated nor overwritten: its record leads to another attempt. */
    private List<Write> remaining(List<Write> batch, List<Pair> found, Consumer<ServiceInstance> taken) {
        Map<String, Pair> pairs = found.stream().collect(Collectors.toMap(Pair::key, pair -> pair));
        List<Write> remaining = new ArrayList<>();
        for (Write write : batch) {
            Pair pair = pairs.getOrDefault(write.key(), new Pair(write.key(), "", 0, 0, 0));
            ServiceInstance stored = InstanceRecord.decodeOrNull(pair.key(), pair.value());
            if (stored != null && own(source, pair) == null) {
                taken.accept(stored);
            } else if (write.request() == null
                    && (stored == null || InstanceRequest.in(pair.value()) == null)
                    && (write.deletes() || !write.instance().equals(stored))) {
                remaining.add(new Write(write.instance(), pair.modRevision(), write.deletes()));
            }
        }
        return remaining;
    }
}

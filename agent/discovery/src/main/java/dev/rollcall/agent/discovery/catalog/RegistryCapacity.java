package dev.rollcall.agent.discovery.catalog;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.discovery.access.UnaryInterceptor;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a voter refuse new instances that its table could not hold, unless a larger service gives way to them. A registration is a
 * transaction that creates an instance record on condition that there is none. Other writes of such keys pass, as in etcd. Thread-safe.
 */
public final class RegistryCapacity {
    private static final Logger LOG = LoggerFactory.getLogger(RegistryCapacity.class);
    private static final ByteString INSTANCES = ByteString.copyFromUtf8(InstanceRecord.INSTANCES);
    /** Size of an instance with a few tags and a check, until the table has enough for an average. */
    private static final int USUAL_BYTES = 600;

    private static final int SAMPLE = 100;

    private final String voter;
    private final BooleanSupplier holdsStore;
    private final Supplier<AllServices> table;
    private final LongAdder refused = new LongAdder();
    private volatile boolean warned;

    /** @param voter name of this agent */
    public RegistryCapacity(String voter, BooleanSupplier holdsStore, Supplier<AllServices> table) {
        this.voter = voter;
        this.holdsStore = holdsStore;
        this.table = table;
    }

    /** Returns how many instances of the present average size fit. A sixteenth of the table is left for records that grow. */
    public static long of(TableStatus table) {
        long instances = table.ordinaryInstances();
        long usable = table.maxBytes() - table.maxBytes() / 16;
        long bytes = table.ordinaryBytes();
        return instances < SAMPLE && bytes < usable / 2
                ? usable / USUAL_BYTES
                : usable * instances / Math.max(1, bytes);
    }

    /** Returns the number of refused registrations. */
    public long refused() {
        return refused.sum();
    }

    /** Returns a backend that refuses registrations beyond the capacity. */
    public Backend guard(Backend store) {
        return new UnaryInterceptor(store, (method, request, context) -> {
            boolean refuses = method == EtcdMethod.TXN && isFull() && addsInstance(request);
            return refuses ? refuse() : store.unary(method, request, context);
        });
    }

    private boolean isFull() {
        return holdsStore.getAsBoolean()
                && table.get().status().ordinaryInstances() >= of(table.get().status());
    }

    private Future<byte[]> refuse() {
        String text = "rollcall: the registry is full: the memory of the voter " + voter + " holds "
                + of(table.get().status()) + " instances; give the voters more memory, or deregister instances";
        refused.increment();
        if (!warned) {
            warned = true;
            LOG.warn("refusing new instances: {}", text);
        }
        return Future.failedFuture(new EtcdException(GrpcStatus.RESOURCE_EXHAUSTED, text));
    }

    private boolean addsInstance(byte[] request) {
        try {
            TxnRequest txn = TxnRequest.parseFrom(request);
            // An instance that changes its id deletes the former record.
            return txn.getSuccessList().stream()
                            .noneMatch(op -> op.getRequestDeleteRange().getKey().startsWith(INSTANCES))
                    && txn.getSuccessList().stream()
                            .map(op -> op.getRequestPut().getKey())
                            .filter(key -> key.startsWith(INSTANCES) && requiresAbsence(txn, key))
                            .anyMatch(key -> !isAdmitted(key.toStringUtf8()));
        } catch (InvalidProtocolBufferException reportedByStore) {
            return false;
        }
    }

    private static boolean requiresAbsence(TxnRequest txn, ByteString key) {
        return txn.getCompareList().stream()
                .anyMatch(compare -> compare.getKey().equals(key)
                        && compare.getTarget() == Compare.CompareTarget.MOD
                        && compare.getResult() == Compare.CompareResult.EQUAL
                        && compare.getModRevision() == 0);
    }

    /** A suspect may return, and an agent takes each instance that it has not saved for a new one. */
    private boolean isAdmitted(String key) {
        String[] name = key.substring(INSTANCES.size()).split("/", 2);
        if (key.startsWith(SiteDirectory.PREFIX) || ServiceRules.serviceOf(key) != null) {
            return true;
        }
        return name.length == 2
                && (table.get().status().makesRoomFor(name[0])
                        || table.get().snapshot().service(name[0]).instances().stream()
                                .anyMatch(instance -> instance.id().equals(name[1])));
    }
}

package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.storage.api.AlarmRequest.AlarmAction;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.mvcc.RangeUsage.Size;
import dev.rollcall.storage.row.AlarmRow;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses writes that would grow a store above its quota, and raises the NOSPACE alarm, so that every member refuses
 * them. Each member checks its own file and heap. The replicated alarm, which the state machine checks, decides. Any
 * event loop. {@link ServiceShares} refuses the users of services earlier.
 */
public final class Quota {
    private static final Logger LOG = LoggerFactory.getLogger(Quota.class);

    /** Overhead of a key; value from etcd. */
    private static final long KEY_BYTES = 512;

    /** Size of a lease; value from etcd. */
    static final long LEASE_BYTES = 64;

    private final MemberInfo info;
    private final StoreViews store;
    private final Proposer proposer;
    private final Access access;
    private final ServiceShares shares;
    private final AtomicBoolean raising = new AtomicBoolean();

    public Quota(MemberInfo info, StoreViews store, Proposer proposer, Access access) {
        this.access = access;
        this.shares = new ServiceShares(info, store);
        this.info = info;
        this.store = store;
        this.proposer = proposer;
    }

    /** Upper bound for the bytes that a put adds to the store. */
    private static long cost(PutRequest request) {
        return KEY_BYTES + request.getKey().size() + request.getValue().size();
    }

    /** Upper bound for the bytes that a transaction adds to the store; 0 if it has no put. */
    private static long cost(TxnRequest request) {
        return Math.max(cost(request.getSuccessList()), cost(request.getFailureList()));
    }

    private static long cost(List<RequestOp> ops) {
        long bytes = 0;
        for (RequestOp op : ops) {
            if (op.hasRequestPut()) {
                bytes += cost(op.getRequestPut());
            } else if (op.hasRequestTxn()) {
                bytes += cost(op.getRequestTxn());
            }
        }
        return bytes;
    }

    private static Stream<PutRequest> puts(TxnRequest request) {
        return Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
                .flatMap(op -> op.hasRequestPut() ? Stream.of(op.getRequestPut()) : puts(op.getRequestTxn()));
    }

    /** Proposes a request for which there is space. */
    public interface Write extends Function<CallContext, Future<byte[]>> {}

    /** Reserves a part of a service's share, and returns the action that ends the reservation. */
    private interface Reserve extends BiFunction<String, Optional<Size>, Runnable> {}

    /** Runs a put, or throws if there is no space for it. */
    public Future<byte[]> admit(PutRequest request, CallContext context, Write write) {
        return admit(cost(request), context, (user, held) -> shares.reservePuts(user, held, List.of(request)), write);
    }

    /** Runs a transaction, or throws if there is no space for its puts. */
    public Future<byte[]> admit(TxnRequest request, CallContext context, Write write) {
        long cost = cost(request);
        if (cost == 0) {
            return write.apply(context);
        }
        Reserve reserve =
                (user, held) -> shares.reservePuts(user, held, puts(request).toList());
        return admit(cost, context, reserve, write);
    }

    /** Runs the grant of a lease, or throws if there is no space for it. */
    public Future<byte[]> admitLease(CallContext context, Write write) {
        return admit(
                LEASE_BYTES, context, (user, held) -> held.isPresent() ? shares.reserveLease(user) : () -> {}, write);
    }

    private Future<byte[]> admit(long costBytes, CallContext context, Reserve reserve, Write write) {
        // NoSpaceAlarm raises the alarm for a short disk, which needs a leader. Refuse writes before that too.
        if (info.shortOfSpace() || store.alarms().raised(AlarmType.NOSPACE)) {
            throw EtcdError.NO_SPACE.exception();
        }
        Principal principal = access.principal(context);
        // An agent that forwards a certificate can name any user, so its own share applies.
        String user = Objects.requireNonNullElse(principal.via(), principal.user());
        Optional<Size> held = shares.heldBy(user).or(() -> shares.heldBy(principal.user()));
        if (held.isEmpty() && !user.equals(TokenFormats.VOTER_USER)) {
            // A caller without a login gets the error that asks for one, after the checks of the format.
            boolean needsLogin = principal.isAnonymous() && access.state().enabled();
            checkSize(costBytes, !needsLogin);
            if (!needsLogin) {
                // A service's user can take a part of the reserve, which must not lock out the other users.
                checkHeap(context.isInternal() || !principal.isAnonymous());
            }
            return write.apply(context);
        }
        Runnable release = reserve.apply(user, held);
        try {
            checkSize(costBytes, held.isEmpty());
            checkHeap(true);
            // A short deadline would end the reservation while the write is still in flight.
            CallContext untimed = new CallContext(
                    context.caller(),
                    context.requireLeader(),
                    0,
                    context.cancellation(),
                    context.maxResponseBytes(),
                    context.receiver());
            return write.apply(held.isPresent() ? untimed : context).andThen(ended -> release.run());
        } catch (RuntimeException e) {
            release.run();
            throw e;
        }
    }

    private void checkSize(long costBytes, boolean mayRaiseAlarm) {
        long quotaBytes = info.dbSizeQuotaBytes();
        // Writes reuse the pages that a compaction has freed.
        boolean fileFull = quotaBytes > 0 && info.dbSizeInUseBytes() + costBytes >= quotaBytes;
        // The limit of the index does not depend on the configured quota: without it, members would run out of heap one
        // after the other.
        if (fileFull || store.indexBytes() >= info.indexQuotaBytes()) {
            if (mayRaiseAlarm) {
                raise();
            }
            throw EtcdError.NO_SPACE.exception();
        }
    }

    /** Raises no alarm, because the shortage is this member's alone, and ends when its clients leave. */
    private void checkHeap(boolean mayUseReserve) {
        HeapPool pool = HeapPool.ofThisProcess();
        // One service can fill the pool with its instances and checks, but cannot take this much of the index.
        boolean largeIndex = store.indexBytes() > info.indexQuotaBytes() / 3 * 2;
        if (mayUseReserve ? largeIndex && pool.freeBytes() <= 0 : !pool.admitsWrites()) {
            throw EtcdException.exhausted(
                    "rollcall: keys, services and subscriptions fill the heap of this member: give it more memory,"
                            + " delete keys and compact, or move xDS clients to client agents");
        }
    }

    private void raise() {
        AlarmRow alarm = new AlarmRow(info.memberId(), AlarmType.NOSPACE_VALUE);
        if (store.alarms().rows().contains(alarm) || !raising.compareAndSet(false, true)) {
            return;
        }
        LOG.warn(
                "raising the alarm NOSPACE: the state file uses {} of {} bytes, the index {} of {}. It ends when a compaction has freed"
                        + " a tenth: delete keys and run 'etcdctl compact'. Or give the voters a larger --quota-backend-bytes or more"
                        + " memory, and run 'etcdctl alarm disarm'",
                info.dbSizeInUseBytes(),
                info.dbSizeQuotaBytes(),
                store.indexBytes(),
                info.indexQuotaBytes());
        // If this fails, the next refused write tries again.
        proposer.proposeNoSpace(AlarmAction.ACTIVATE, info.memberId()).onComplete(done -> raising.set(false));
    }
}

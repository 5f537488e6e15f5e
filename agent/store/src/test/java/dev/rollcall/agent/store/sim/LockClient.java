package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;

import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Takes a lock under a lease, and writes with the revision of the lock as its fencing token, also after the lease has run out. */
final class LockClient {
    /** These sort before all keys of {@link KeyClient}, so that it does not delete them. */
    static final String LOCK = "a-lock";

    private static final String GUARDED = "a-resource";

    /** What the clients of one lock have been told. The checks use nothing else. */
    static final class Ledger {
        private final NavigableMap<Long, Long> tokenByWrite = new TreeMap<>();
        private final List<KeptLease> holders = new ArrayList<>();
        private long lastLease = 100;
    }

    private final Simulation world;
    private final String name;
    private final Ledger ledger;

    LockClient(Simulation world, String name, Ledger ledger) {
        this.world = world;
        this.name = name;
        this.ledger = ledger;
    }

    void grant() {
        call(
                EtcdMethod.LEASE_GRANT,
                LeaseGrantRequest.newBuilder().setID(++ledger.lastLease).setTTL(2L + world.random.nextInt(3)),
                call -> {
                    if (call.response == null) {
                        grant();
                        return;
                    }
                    KeptLease lease = new KeptLease(world, call);
                    lease.renew();
                    acquire(lease);
                });
    }

    private void acquire(KeptLease lease) {
        call(
                EtcdMethod.TXN,
                ifLockIs(0, PutRequest.newBuilder().setKey(bytes(LOCK)).setLease(lease.grant.getID())),
                call -> {
                    if (succeeded(call)) {
                        world.journal.count(Seen.LOCKS_TAKEN);
                        ledger.holders.add(lease);
                        write(lease, call.revision());
                    } else if (lease.hasEnded() || (call.response == null && world.oneIn(5))) {
                        release(lease);
                    } else {
                        acquire(lease);
                    }
                });
    }

    private void write(KeptLease lease, long token) {
        world.journal.check(
                ledger.holders.stream().filter(KeptLease::isValid).count() <= 1,
                () -> "(27) two clients with valid leases hold the lock");
        call(
                EtcdMethod.TXN,
                ifLockIs(token, PutRequest.newBuilder().setKey(bytes(GUARDED)).setValue(bytes("" + token))),
                call -> {
                    boolean fenced = call.response != null && !succeeded(call);
                    world.journal.countIf(fenced, Seen.FENCED_WRITES);
                    world.journal.check(
                            !fenced || !lease.isValid(),
                            () -> "(26) " + name + " has lost the lock under a valid lease");
                    if (succeeded(call)) {
                        checkOrder(call.revision(), token);
                    }
                    if (fenced || world.oneIn(20)) {
                        release(lease);
                    } else {
                        write(lease, token);
                    }
                });
    }

    private void checkOrder(long revision, long token) {
        var before = ledger.tokenByWrite.lowerEntry(revision);
        var after = ledger.tokenByWrite.higherEntry(revision);
        world.journal.check(
                (before == null || before.getValue() <= token) && (after == null || token <= after.getValue()),
                () -> "(29) the write with token " + token + " at revision " + revision + " is between " + before
                        + " and " + after);
        ledger.tokenByWrite.put(revision, token);
    }

    private void release(KeptLease lease) {
        lease.abandon();
        call(EtcdMethod.LEASE_REVOKE, LeaseRevokeRequest.newBuilder().setID(lease.grant.getID()), call -> grant());
    }

    private static TxnRequest.Builder ifLockIs(long token, PutRequest.Builder put) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(bytes(LOCK))
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(token))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }

    private static boolean succeeded(Call call) {
        return call.response != null
                && parse(call.response, TxnResponse.getDefaultInstance()).getSucceeded();
    }

    private void call(EtcdMethod method, Message.Builder request, Consumer<Call> next) {
        world.timeline.after(world.random.nextInt(200_000), () -> {
            if (world.hasClients()) {
                world.calls.start(name, world.anyOf(world.hosts), method, request.build(), next);
            }
        });
    }
}

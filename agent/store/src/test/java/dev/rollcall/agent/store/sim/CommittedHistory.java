package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;

import com.google.protobuf.Message;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.ReferenceModel;
import dev.rollcall.storage.lease.LeaseExpiry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the reference model on the requests of the clients, in the order of the committed log. */
final class CommittedHistory {
    /** The model after an entry. */
    record Position(long term, long revision, long compacted, List<Long> leases) {}

    final ReferenceModel model = new ReferenceModel();

    private final Simulation world;
    private final List<Position> positions = new ArrayList<>(List.of(new Position(0, 1, 0, List.of())));
    private final Set<Long> alarms = new HashSet<>();

    CommittedHistory(Simulation world) {
        this.world = world;
    }

    int lastIndex() {
        return positions.size() - 1;
    }

    Position at(long index) {
        return positions.get((int) index);
    }

    /** A member has learned that this entry is committed. */
    void committed(Entry entry) {
        if (entry.index() <= lastIndex()) {
            world.journal.check(
                    at(entry.index()).term() == entry.term(),
                    () -> "(7) two entries are committed at " + entry.index());
            return;
        }
        if (entry.kind() == EntryKind.NORMAL && world.secure) {
            world.enrolled.committed(Command.decode(entry.data()));
        } else if (entry.kind() == EntryKind.NORMAL) {
            apply(Command.decode(entry.data()), (int) entry.index());
        }
        positions.add(
                new Position(entry.term(), model.revision(), model.compacted, List.copyOf(model.leaseGrants.keySet())));
    }

    private void apply(Command command, int index) {
        switch (command.kind()) {
            case LEASE_EXPIRE ->
                LeaseExpiry.decode(command.body().toByteArray()).leases().forEach(lease -> expire(lease, index));
            case ALARM -> {
                AlarmRequest alarm = parse(command.body().toByteArray(), AlarmRequest.getDefaultInstance());
                if (alarm.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
                    alarms.add(alarm.getMemberID());
                } else {
                    alarms.remove(alarm.getMemberID());
                }
            }
            default -> {
                Call call = world.calls.of(command);
                world.journal.check(
                        call.index == 0,
                        () -> "(29) " + call + " is applied twice, as entries " + call.index + " and " + index);
                world.journal.check(
                        !call.wasRefused(),
                        () -> "(29) " + call + " is applied after it has returned " + call.outcome());
                call.index = index;
                call.expected = execute(call);
                long revision = model.revision();
                world.journal.minor(
                        "log", call.id, () -> "entry " + index + " is call " + call.id + ", revision " + revision);
            }
        }
    }

    private void expire(LeaseExpiry.Item lease, int index) {
        world.journal.minor(
                "log",
                lease.leaseId(),
                () -> "entry " + index + " expires lease " + lease.leaseId() + " of entry " + lease.grantIndex());
        Long granted = model.leaseGrants.get(lease.leaseId());
        if (granted != null && granted == lease.grantIndex()) {
            world.leases.expired(lease.leaseId());
            model.revoke(lease.leaseId());
        } else {
            world.journal.countIf(granted != null, Seen.EXPIRIES_OF_EARLIER_GRANTS);
        }
    }

    private @Nullable Message execute(Call call) {
        if (!alarms.isEmpty() && adds(call.request)) {
            world.journal.count(Seen.WRITES_UNDER_AN_ALARM);
            return null;
        }
        return switch (call.method) {
            case PUT -> model.put((PutRequest) call.request);
            case DELETE_RANGE -> model.delete((DeleteRangeRequest) call.request);
            case TXN -> model.txn((TxnRequest) call.request);
            case COMPACT -> compact(((CompactionRequest) call.request).getRevision());
            case LEASE_GRANT -> grant((LeaseGrantRequest) call.request, call);
            default ->
                model.revoke(((LeaseRevokeRequest) call.request).getID())
                        ? LeaseRevokeResponse.getDefaultInstance()
                        : null;
        };
    }

    private static boolean adds(Message request) {
        return request instanceof TxnRequest txn
                ? Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                        .anyMatch(op -> op.hasRequestPut() || adds(op.getRequestTxn()))
                : request instanceof PutRequest || request instanceof LeaseGrantRequest;
    }

    private @Nullable Message compact(long revision) {
        if (revision <= model.compacted || revision > model.revision()) {
            return null;
        }
        model.compacted = revision;
        return CompactionResponse.getDefaultInstance();
    }

    private @Nullable Message grant(LeaseGrantRequest request, Call call) {
        if (model.leaseGrants.putIfAbsent(request.getID(), (long) call.index) != null) {
            return null;
        }
        world.leases.granted(request.getID(), request.getTTL(), call.began);
        return LeaseGrantResponse.newBuilder()
                .setID(request.getID())
                .setTTL(request.getTTL())
                .build();
    }
}

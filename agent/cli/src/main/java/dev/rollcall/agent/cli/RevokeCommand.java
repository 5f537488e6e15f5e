package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberRemoveResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.RevokeRequest;
import dev.rollcall.storage.api.RevokeResponse;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "revoke",
        description = {
            "Ends a host, a voter, an operator, the link of another site, or an invitation.",
            "The connections of a host are closed and its instances end. A voter is also removed as a member."
        },
        footer = {"", "Example: rollcall revoke app1"})
final class RevokeCommand extends RemoteCommand implements Runnable {
    /** A voter that was just removed may have been the leader. */
    private static final int ATTEMPTS = 20;

    /** The removal of a leader can take effect and still time out. */
    private static final int REMOVAL_ATTEMPTS = 3;

    private static final long RETRY_MS = 500;

    @Parameters(
            paramLabel = "NAME",
            description = "as 'rollcall agents' or 'rollcall auth list' shows it; an invitation by its ID or its line")
    private String target = "";

    @Override
    public void run() {
        String name = InvitationLine.isOne(target)
                ? InvitationLine.id(parse("", () -> InvitationLine.parse(target)))
                : target;
        DescribeResponse cluster = describe();
        List<Enrollment> named = cluster.getEnrollmentsList().stream()
                .filter(each -> each.getName().equals(name)
                        || each.getUsersList().contains(name)
                        || qualified(each).equals(name))
                .toList();
        if (named.size() > 1) {
            throw new CommandException("several have that name: use one of "
                    + named.stream().map(RevokeCommand::qualified).collect(Collectors.joining(", ")));
        }
        if (named.size() == 1) {
            revoke(named.get(0), cluster);
        } else if (cluster.getInvitationsList().stream()
                .anyMatch(each -> each.getId().equals(name))) {
            send(
                    EtcdMethod.REVOKE,
                    RevokeRequest.newBuilder().setInvitation(name).build(),
                    RevokeResponse.parser());
            printResult(
                    JsonObject.of("revoked", name, "kind", "invitation"),
                    "the invitation " + name + " is revoked; the hosts that have used it stay");
        } else {
            throw new CommandException(
                    "no host, operator, site or invitation is called '" + name + "': see 'rollcall auth list'");
        }
    }

    private static String qualified(Enrollment holder) {
        return IdentityRows.kind(holder.getKind()) + ":" + holder.getName();
    }

    private void revoke(Enrollment holder, DescribeResponse cluster) {
        SavedIdentity own = identity();
        boolean voter = holder.getKind() == HolderKind.VOTER;
        if (voter && own != null && own.identity().key().fingerprint().equals(holder.getFingerprint())) {
            throw new CommandException("this command has the key of " + holder.getName()
                    + ": run it on another voter, or after 'rollcall login'");
        }
        if (voter) {
            removeMember(holder.getName());
        }
        RevokeRequest request = RevokeRequest.newBuilder()
                .setFingerprint(holder.getFingerprint())
                .build();
        repeat(() -> send(EtcdMethod.REVOKE, request, RevokeResponse.parser()), voter ? ATTEMPTS : 1);
        refreshLogin();
        int instances = IdentityRows.isHost(holder) ? endInstances(holder) : 0;
        List<String> lines = new ArrayList<>(List.of(qualified(holder).replace(':', ' ') + " is revoked"
                + (instances == 0
                        ? ""
                        : instances == 1
                                ? ", and its instance has ended"
                                : ", and its " + instances + " instances have ended")));
        if (voter) {
            lines.add("its disk has the key of the authority: run 'rollcall certs rotate'");
        }
        cluster.getInvitationsList().stream()
                .filter(each ->
                        each.getId().equals(holder.getInvitation()) && IdentityRows.isOpen(each, cluster.getNowMs()))
                .forEach(open ->
                        lines.add("its invitation still admits hosts: run 'rollcall revoke " + open.getId() + "'"));
        printResult(
                JsonObject.of(
                        "revoked",
                        holder.getName(),
                        "kind",
                        IdentityRows.kind(holder.getKind()),
                        "instances",
                        instances),
                String.join("\n", lines));
    }

    private static void repeat(Runnable call, int attempts) {
        for (int attempt = 1; ; attempt++) {
            try {
                call.run();
                return;
            } catch (CommandException e) {
                if (attempt > 1 && String.valueOf(e.getMessage()).contains("revoked already")) {
                    return;
                }
                if (attempt == attempts) {
                    throw e;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
            }
        }
    }

    private void removeMember(String name) {
        try {
            // The member would not respond to its own removal.
            members(name).forEach(member -> avoid(member.getClientURLsList()));
            repeat(() -> members(name).forEach(this::remove), REMOVAL_ATTEMPTS);
        } catch (CommandException e) {
            throw new CommandException(
                    name + " is not revoked, because removing its member has failed: " + e.getMessage());
        }
    }

    private List<Member> members(String name) {
        try (BlockingEtcdClient calls = etcdClient()) {
            return MemberCommand.list(calls).stream()
                    .filter(member -> member.getName().equals(name))
                    .toList();
        }
    }

    private void remove(Member member) {
        send(
                EtcdMethod.MEMBER_REMOVE,
                MemberRemoveRequest.newBuilder().setID(member.getID()).build(),
                MemberRemoveResponse.parser());
    }

    /** Drains each instance before its lease ends, so that no agent keeps it as a suspect. Returns their number. */
    private int endInstances(Enrollment host) {
        try (BlockingEtcdClient calls = etcdClient()) {
            List<KeyValue> records = new ArrayList<>();
            calls.scan(InstanceRecord.INSTANCES, pair -> {
                ServiceInstance instance = InstanceRecord.decodeOrNull(
                        pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8());
                if (instance != null
                        && pair.getLease() != 0
                        && !instance.details().external()
                        && instance.agent().id().equals(host.getName())) {
                    records.add(pair);
                }
            });
            Set<Long> leases = new TreeSet<>();
            for (KeyValue record : records) {
                String drained = new JsonObject(record.getValue().toStringUtf8())
                        .put("status", "draining")
                        .put("reason", "its host is revoked")
                        .encode();
                RequestOp put = TxnParts.put(record.getKey(), ByteString.copyFromUtf8(drained), record.getLease());
                var txn = TxnParts.when(TxnParts.modifiedAt(record.getKey(), record.getModRevision()), put);
                calls.call(EtcdMethod.TXN, txn.build(), TxnResponse.parser());
                leases.add(record.getLease());
            }
            for (long lease : leases) {
                var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
                calls.callUnless(
                        EtcdError.LEASE_NOT_FOUND, EtcdMethod.LEASE_REVOKE, request, LeaseRevokeResponse.parser());
            }
            return records.size();
        } catch (CommandException e) {
            report("the instances of " + host.getName() + " stay until their leases expire: " + e.getMessage());
            return 0;
        }
    }
}

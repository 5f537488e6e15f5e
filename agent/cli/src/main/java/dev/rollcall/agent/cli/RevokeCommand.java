package dev.rollcall.agent.cli;

import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberRemoveResponse;
import dev.rollcall.storage.api.RevokeRequest;
import dev.rollcall.storage.api.RevokeResponse;
import dev.rollcall.storage.api.TrustRules;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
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

    /** The removal of a leader can take effect and still time out, and a new voter counts as healthy only after 5 s. */
    private static final int REMOVAL_ATTEMPTS = 12;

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
            throw new CommandException("no host, operator, site or invitation is called '" + name
                    + "', or it is revoked already: see 'rollcall auth list'");
        }
    }

    private static String qualified(Enrollment holder) {
        return IdentityRows.kind(holder.getKind()) + ":" + holder.getName();
    }

    private void revoke(Enrollment holder, DescribeResponse cluster) {
        SavedIdentity own = identity();
        boolean voter = holder.getKind() == HolderKind.VOTER;
        if (voter
                && cluster.getEnrollmentsList().stream()
                                .filter(each -> each.getKind() == HolderKind.VOTER)
                                .count()
                        == 1) {
            throw new CommandException(
                    holder.getName() + " is the last voter: first add others with 'rollcall invite --voter --uses 2'");
        }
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
        RevokedInstances found = endInstances(holder, cluster);
        int instances = found.ended();
        List<String> lines = new ArrayList<>(List.of(qualified(holder).replace(':', ' ') + " is revoked"
                + (instances == 0
                        ? ""
                        : instances == 1
                                ? ", and its instance has ended"
                                : ", and its " + instances + " instances have ended")));
        if (voter) {
            lines.add("its disk has the key of the authority: run 'rollcall certs rotate'");
        }
        if (holder.getKind() == HolderKind.OPERATOR) {
            lines.add(
                    "its invitations for operators and voters have ended; 'rollcall audit' shows what else it has created");
        }
        lines.addAll(found.advice());
        cluster.getInvitationsList().stream()
                .filter(each ->
                        each.getId().equals(holder.getInvitation()) && TrustRules.isOpen(each, cluster.getNowMs()))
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
                    name + " is not revoked, because removing its member has failed: " + e.getMessage()
                            + (String.valueOf(e.getMessage()).contains(EtcdError.UNHEALTHY.text())
                                    ? "; the rest would have no quorum: first start or revoke the voter that is down"
                                    : ""));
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

    private RevokedInstances endInstances(Enrollment holder, DescribeResponse cluster) {
        if (!IdentityRows.isHost(holder)) {
            return RevokedInstances.NONE;
        }
        try (BlockingEtcdClient calls = etcdClient()) {
            return RevokedInstances.end(calls, holder, cluster);
        } catch (CommandException e) {
            report("the instances of " + holder.getName() + " stay until their leases expire: " + e.getMessage());
            return RevokedInstances.NONE;
        }
    }
}

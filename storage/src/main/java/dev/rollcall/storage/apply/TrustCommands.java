package dev.rollcall.storage.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.rollcall.storage.api.AuthorityRecord;
import dev.rollcall.storage.api.EnrollCommand;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Holding;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.InviteCommand;
import dev.rollcall.storage.api.RenewCommand;
import dev.rollcall.storage.api.Revocation;
import dev.rollcall.storage.api.RevokeRequest;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.RotateCommand;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.api.TrustRules;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.auth.AuthRows;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.TrustState;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.row.AuthRow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Applies changes of authorities, invitations and enrollments. They create no auth revision, which would fail the requests of
 * others. Owned by the apply thread.
 */
record TrustCommands(
        AuthTable table, PendingBatch pending, KvStore kv, KvCommands keys, AuditTrail audit, CountedKeys counted) {
    static final int ENROLLMENTS_MAX = 10_000;
    static final int INVITATIONS_MAX = 10_000;

    /** The oldest is dropped. Its key stays without rights, but a restore can bring it back. */
    private static final int REVOCATIONS_MAX = 10_000;

    /** For so long, a refusal can say that an invitation has expired or is used. */
    private static final long INVITATION_KEPT_MS = 7 * 24 * 3_600_000L;

    MessageLite execute(Command command, Principal principal) throws InvalidProtocolBufferException {
        ByteString body = command.body();
        long nowMs = Objects.requireNonNull(command.stamp()).timeMs();
        AuditTrail.Author author = audit.by(command, principal);
        switch (command.kind()) {
            case FOUND -> found(EnrollCommand.parseFrom(body), nowMs, author);
            case ENROLL -> enroll(EnrollCommand.parseFrom(body), nowMs, author);
            case FORGET -> forget(nowMs, author);
            case RENEW -> {
                return renew(trust().enrolled(principal.loggedName()), RenewCommand.parseFrom(body), nowMs);
            }
            case INVITE -> invite(InviteCommand.parseFrom(ofRoot(body, principal)), nowMs, author);
            case REVOKE -> revoke(RevokeRequest.parseFrom(ofRoot(body, principal)), nowMs, author);
            case ROTATE -> rotate(RotateCommand.parseFrom(ofRoot(body, principal)), author);
            default -> throw new IllegalStateException(command.kind() + " is not about trust");
        }
        return Empty.getDefaultInstance();
    }

    private ByteString ofRoot(ByteString body, Principal principal) {
        if (!trust().hasAuthority()) {
            throw TrustErrors.noAuthority();
        }
        table.state().checkRoot(principal);
        return body;
    }

    private TrustState trust() {
        return table.state().trust();
    }

    private void found(EnrollCommand command, long nowMs, AuditTrail.Author author) {
        boolean first = !trust().hasAuthority();
        List<AuthRow> rows = new ArrayList<>();
        if (first) {
            rows.add(AuthRows.of(command.getAuthority()));
            rows.add(AuthRows.settings(
                    command.getEnablesAuthentication() || table.state().enabled(),
                    table.state().revision()));
            command.getLastingUsersList().stream()
                    .filter(user -> table.state().user(user.getName().toStringUtf8()) == null)
                    .forEach(user -> rows.add(AuthRows.of(user)));
        }
        admit(command, old -> true, rows, nowMs, author);
        if (first) {
            author.record("authority.create", "1", "");
        }
    }

    private void invite(InviteCommand command, long nowMs, AuditTrail.Author author) {
        Invitation invitation = command.getInvitation();
        boolean full = trust().invitations().size() >= INVITATIONS_MAX;
        List<AuthRow> rows = new ArrayList<>();
        for (Invitation old : trust().invitations().values()) {
            if ((full && !TrustRules.isOpen(old, nowMs)) || old.getExpiresMs() + INVITATION_KEPT_MS < nowMs) {
                rows.add(AuthRows.deletion(AuthRow.Kind.INVITATION, old.getId()));
            }
        }
        if (full && rows.isEmpty()) {
            throw TrustErrors.refusal("too many open invitations (limit " + INVITATIONS_MAX + "): revoke some");
        }
        rows.add(AuthRows.of(invitation));
        rows.addAll(missing(command.getRolesList()));
        extend(rows);
        author.record(
                "invitation.create",
                invitation.getId(),
                describe(invitation.getKind(), invitation.getName(), invitation.getRolesList()) + ", uses "
                        + invitation.getUses());
    }

    private static String describe(HolderKind kind, String name, List<String> roles) {
        String word = switch (kind) {
            case VOTER -> "voter";
            case OPERATOR -> "operator";
            case SITE -> "site";
            default -> "host";
        };
        return (word + " " + name).strip() + (roles.isEmpty() ? "" : ", roles " + String.join(" ", roles));
    }

    private List<AuthRow> missing(List<Role> roles) {
        List<Role> created = roles.stream()
                .filter(role ->
                        !table.state().roles().containsKey(role.getName().toStringUtf8()))
                .toList();
        created.forEach(role -> role.getKeyPermissionList().stream()
                .flatMap(counted::measuredFor)
                .forEach(kv.usage()::track));
        return created.stream().map(AuthRows::of).toList();
    }

    private void enroll(EnrollCommand command, long nowMs, AuditTrail.Author author) {
        Enrollment joining = command.getEnrollment();
        Enrollment known = trust().enrollments().get(joining.getFingerprint());
        if (known != null && known.getInvitation().equals(joining.getInvitation())) {
            return; // the host has missed the first response
        }
        if (joining.getInvitation().startsWith(UserNames.ACCOUNT)) {
            // The token proves the name of a pod, but gives no claim to that of a machine.
            Predicate<Enrollment> ofPod =
                    old -> old.getInvitation().startsWith(UserNames.ACCOUNT) || joining.getKind() == HolderKind.VOTER;
            admit(command, ofPod, new ArrayList<>(), nowMs, author);
            return;
        }
        Invitation invitation = trust().usable(joining.getInvitation(), nowMs);
        AuthRow used = AuthRows.of(
                invitation.toBuilder().setUsed(invitation.getUsed() + 1).build());
        admit(command, old -> !invitation.getName().isEmpty(), new ArrayList<>(List.of(used)), nowMs, author);
    }

    /**
     * Enrolls a key, and writes the given rows with it.
     *
     * @param mayReplace whether the key takes the place of another one with its name
     */
    private void admit(
            EnrollCommand command,
            Predicate<Enrollment> mayReplace,
            List<AuthRow> rows,
            long nowMs,
            AuditTrail.Author author) {
        Enrollment joining = command.getEnrollment();
        if (trust().revocations().containsKey(joining.getFingerprint())) {
            throw TrustErrors.revoked();
        }
        Set<Enrollment> replaced = replacedBy(joining, mayReplace);
        if (trust().enrollments().size() - replaced.size() >= ENROLLMENTS_MAX) {
            throw TrustErrors.refusal("too many hosts (limit " + ENROLLMENTS_MAX + "): revoke some");
        }
        for (Enrollment old : replaced) {
            rows.addAll(AuthRows.deletions(old));
            if (!old.getEphemeral() && !old.getFingerprint().equals(joining.getFingerprint())) {
                rows.addAll(revocation(old, nowMs));
            }
        }
        rows.add(AuthRows.of(joining));
        command.getUsersList().forEach(user -> rows.add(AuthRows.of(user)));
        rows.addAll(missing(command.getRolesList()));
        command.getRolesList().stream()
                .filter(role -> joining.getRolesList().contains(role.getName().toStringUtf8()))
                .forEach(own -> rows.add(AuthRows.of(own)));
        if (joining.getKind() == HolderKind.VOTER) {
            rows.add(AuthRows.roster(trust().version() + 1));
        }
        if (replaced.isEmpty() && trust().hasAuthority()) {
            extend(rows);
        } else {
            restrict(rows, replaced);
        }
        String by = joining.getInvitation();
        String how = by.isEmpty()
                ? "by --init"
                : by.startsWith(UserNames.ACCOUNT) ? "by the " + by : "by the invitation " + by;
        author.as(joining.getUsers(0))
                .record(
                        replaced.isEmpty() ? "key.enroll" : "key.replace",
                        joining.getUsers(0),
                        how,
                        joining.getEphemeral());
    }

    /** Returns the enrollments that have the key or a user of a new one, or throws if it may not replace them. */
    private Set<Enrollment> replacedBy(Enrollment joining, Predicate<Enrollment> mayReplace) {
        Set<Enrollment> replaced = new LinkedHashSet<>();
        Optional.ofNullable(trust().enrollments().get(joining.getFingerprint())).ifPresent(replaced::add);
        for (String user : joining.getUsersList()) {
            if (table.state().user(user) != null) {
                replaced.add(trust().ownerOf(user)
                        .orElseThrow(() -> TrustErrors.refusal(
                                "the user " + user + " exists without a key: choose another name")));
            }
        }
        for (Enrollment old : replaced) {
            if (!mayReplace.test(old) && !old.getFingerprint().equals(joining.getFingerprint())) {
                throw TrustErrors.nameTaken(joining.getName());
            }
            // A voter has to be removed as a member first.
            if (old.getKind() == HolderKind.VOTER && joining.getKind() != HolderKind.VOTER) {
                throw TrustErrors.refusal(
                        old.getName() + " is a voter: use an invitation with --voter, or run 'rollcall revoke "
                                + old.getName() + "' first");
            }
        }
        return replaced;
    }

    /** Returns the enrollment if this renewal shows that a second process has its key, and otherwise an empty one. */
    private Enrollment renew(Enrollment known, RenewCommand command, long nowMs) {
        Holding last = known.getHolding();
        Enrollment.Builder next = known.toBuilder().setHolding(command.getHolding());
        boolean copied = command.getContinued()
                && last.getRun() != 0
                && last.getRun() != command.getHolding().getRun();
        if (copied) {
            next.setCopyAddress(last.getAddress()).setCopyMs(nowMs);
        }
        extend(List.of(AuthRows.of(next.build())));
        return copied ? next.build() : Enrollment.getDefaultInstance();
    }

    private void revoke(RevokeRequest request, long nowMs, AuditTrail.Author author) {
        Enrollment ended = trust().enrollments().get(request.getFingerprint());
        if (ended != null) {
            List<AuthRow> rows = new ArrayList<>(AuthRows.deletions(ended));
            rows.addAll(revocation(ended, nowMs));
            if (ended.getKind() == HolderKind.VOTER) {
                rows.add(AuthRows.roster(trust().version() + 1));
            }
            end(rows, List.of(ended));
            author.record("key.revoke", ended.getUsers(0), "");
            trust().invitations().values().stream()
                    .filter(each -> each.getCreator().equals(ended.getFingerprint())
                            && givesRoot(each)
                            && TrustRules.isOpen(each, nowMs))
                    .forEach(each -> withdraw(each.getId(), "with the key of " + ended.getUsers(0), author));
        } else if (trust().invitations().containsKey(request.getInvitation())) {
            withdraw(request.getInvitation(), "", author);
        } else {
            throw TrustErrors.refusal("that key or invitation is revoked already");
        }
    }

    /** Other invitations outlast their creator, because running hosts without a disk depend on them. */
    private static boolean givesRoot(Invitation invitation) {
        return invitation.getKind() == HolderKind.OPERATOR || invitation.getKind() == HolderKind.VOTER;
    }

    private void withdraw(String invitation, String detail, AuditTrail.Author author) {
        extend(List.of(AuthRows.deletion(AuthRow.Kind.INVITATION, invitation)));
        author.record("invitation.revoke", invitation, detail);
    }

    private List<AuthRow> revocation(Enrollment ended, long nowMs) {
        AuthRow added = AuthRows.of(Revocation.newBuilder()
                .setFingerprint(ended.getFingerprint())
                .setTimeMs(nowMs)
                .build());
        Collection<Revocation> all = trust().revocations().values();
        return all.size() < REVOCATIONS_MAX
                ? List.of(added)
                : List.of(
                        added,
                        AuthRows.deletion(
                                AuthRows.of(Collections.min(all, Comparator.comparingLong(Revocation::getTimeMs)))));
    }

    private void forget(long nowMs, AuditTrail.Author author) {
        List<Enrollment> lapsed = trust().lapsed(nowMs);
        end(lapsed.stream().flatMap(host -> AuthRows.deletions(host).stream()).toList(), lapsed);
        lapsed.forEach(host -> author.record("key.forget", host.getUsers(0), "its certificate has expired", true));
    }

    private void rotate(RotateCommand command, AuditTrail.Author author) {
        if (command.hasNext() == trust().isRotating()) {
            return; // a repetition
        }
        AuthorityRecord current = trust().current();
        List<AuthRow> rows = new ArrayList<>(List.of(AuthRows.roster(trust().version() + 1)));
        if (command.hasNext()) {
            if (command.getNext().getNumber() != current.getNumber() + 1) {
                throw TrustErrors.refusal(
                        "another rotation has just ended: repeat the command if you need a further one");
            }
            rows.add(AuthRows.of(current.toBuilder().clearKey().build()));
            rows.add(AuthRows.of(command.getNext()));
            if (trust().authorities().size() >= TrustRules.KEPT_AUTHORITIES) {
                rows.add(AuthRows.deletion(
                        AuthRows.of(trust().authorities().firstEntry().getValue())));
            }
            author.record("authority.create", Integer.toString(command.getNext().getNumber()), "");
        } else {
            AuthorityRecord previous =
                    trust().authorities().lowerEntry(current.getNumber()).getValue();
            rows.add(AuthRows.of(previous.toBuilder().setRetired(true).build()));
            author.record("authority.retire", Integer.toString(previous.getNumber()), "");
        }
        extend(rows);
    }

    private void end(List<AuthRow> rows, List<Enrollment> ended) {
        ended.stream()
                .flatMap(each -> each.getRolesList().stream())
                .flatMap(role -> Stream.ofNullable(table.state().roles().get(role)))
                .flatMap(role -> role.getKeyPermissionList().stream())
                .forEach(permission ->
                        counted.measuredFor(permission).findFirst().ifPresent(kv.usage()::untrack));
        restrict(rows, ended);
        keys.deleteAll(
                ended.stream().flatMap(each -> each.getPrefixesList().stream()).toList());
    }

    private void restrict(List<AuthRow> rows, Collection<Enrollment> ended) {
        rows.forEach(pending::auth);
        ended.forEach(each -> each.getUsersList().forEach(table.listener()::loggedOut));
        table.set(table.state().with(rows));
    }

    private void extend(List<AuthRow> rows) {
        rows.forEach(pending::auth);
        table.extend(table.state().with(rows));
    }
}

package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.AuthorityRecord;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.Revocation;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.row.AuthRow;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The authorities of a cluster, its invitations, and the keys that are enrolled or revoked. Immutable.
 *
 * @param version grows with each change of the authorities and of the voters' keys
 * @param authorities by number; empty unless the cluster was founded with one
 * @param invitations by id, including some that are used or have expired
 * @param enrollments by fingerprint
 * @param revocations by fingerprint
 * @param voters the enrollments of voters, which each renewal needs
 */
public record TrustState(
        long version,
        NavigableMap<Integer, AuthorityRecord> authorities,
        SortedMap<String, Invitation> invitations,
        SortedMap<String, Enrollment> enrollments,
        SortedMap<String, Revocation> revocations,
        List<Enrollment> voters) {
    public static final TrustState NONE =
            new TrustState(0, new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), List.of());

    public boolean hasAuthority() {
        return !authorities.isEmpty();
    }

    /** Returns the authority that issues certificates, or throws if there is none. */
    public AuthorityRecord current() {
        if (!hasAuthority()) {
            throw TrustErrors.noAuthority();
        }
        return authorities.lastEntry().getValue();
    }

    /** Whether an older authority is still trusted. */
    public boolean isRotating() {
        return authorities.values().stream().filter(each -> !each.getRetired()).count() > 1;
    }

    /** Returns the enrollment of a key, or throws the reason why it has none. */
    public Enrollment enrolled(String fingerprint) {
        Enrollment found = enrollments.get(fingerprint);
        if (found == null) {
            throw revocations.containsKey(fingerprint) ? TrustErrors.revoked() : TrustErrors.unknownKey();
        }
        return found;
    }

    /** Returns an invitation that can admit a further key, or throws the reason why it cannot. */
    public Invitation usable(String id, long nowMs) {
        Invitation found = invitations.get(id);
        if (found == null) {
            throw TrustErrors.unknownInvitation();
        }
        if (found.getUsed() >= found.getUses()) {
            throw TrustErrors.refusal(
                    "this invitation is used up: get a new one with 'rollcall invite', and add --uses for several hosts");
        }
        if (found.getExpiresMs() <= nowMs) {
            throw TrustErrors.refusal(
                    "this invitation has expired: get a new one with 'rollcall invite', and add --ttl for more time");
        }
        return found;
    }

    /** Returns the enrollment with which a user ends. */
    public Optional<Enrollment> ownerOf(String user) {
        return enrollments.values().stream()
                .filter(each -> each.getUsersList().contains(user))
                .findFirst();
    }

    /** Returns the ephemeral hosts whose certificates have expired. */
    public List<Enrollment> lapsed(long nowMs) {
        return enrollments.values().stream()
                .filter(each -> each.getEphemeral() && each.getHolding().getExpiresMs() < nowMs)
                .toList();
    }

    /** Returns the state after these rows are written or deleted. Rows of other kinds have no effect. */
    TrustState with(List<AuthRow> rows) throws InvalidProtocolBufferException {
        long next = version;
        NavigableMap<Integer, AuthorityRecord> numbered = new TreeMap<>(authorities);
        for (AuthRow row : rows) {
            ByteString data = row.data();
            if (row.kind() == AuthRow.Kind.ROSTER && data != null) {
                next = data.asReadOnlyByteBuffer().getLong();
            } else if (row.kind() == AuthRow.Kind.AUTHORITY && data != null) {
                numbered.put(Integer.valueOf(row.name()), AuthorityRecord.parseFrom(data));
            } else if (row.kind() == AuthRow.Kind.AUTHORITY) {
                numbered.remove(Integer.valueOf(row.name()));
            }
        }
        SortedMap<String, Enrollment> enrolled =
                AuthRows.apply(enrollments, rows, AuthRow.Kind.ENROLLMENT, Enrollment.parser());
        return new TrustState(
                next,
                Collections.unmodifiableNavigableMap(numbered),
                AuthRows.apply(invitations, rows, AuthRow.Kind.INVITATION, Invitation.parser()),
                enrolled,
                AuthRows.apply(revocations, rows, AuthRow.Kind.REVOCATION, Revocation.parser()),
                enrolled.values().stream()
                        .filter(each -> each.getKind() == HolderKind.VOTER)
                        .toList());
    }
}

package dev.rollcall.storage.member;

import dev.rollcall.raft.core.Membership;
import dev.rollcall.storage.api.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The members of the cluster and the ids of removed members. This is the only membership store; the Raft configuration
 * is derived from it. Any thread may read, only the apply thread writes.
 *
 * <p>Ids of removed members are kept for ever, a few bytes each, so that a removed member that connects again is
 * rejected as removed instead of being treated as unknown.
 */
public final class MemberTable {
    private volatile ConcurrentSkipListMap<Long, MemberRow> members =
            new ConcurrentSkipListMap<>(Long::compareUnsigned);
    private volatile ConcurrentSkipListSet<Long> removed = new ConcurrentSkipListSet<>(Long::compareUnsigned);
    private final AtomicLong version = new AtomicLong();

    /** The member with this id, or null. */
    public @Nullable MemberRow get(long id) {
        return members.get(id);
    }

    /** All members, ordered by unsigned id. */
    public List<MemberRow> rows() {
        return List.copyOf(members.values());
    }

    /** All members as API messages. */
    public List<Member> messages() {
        return members.values().stream().map(MemberRow::message).toList();
    }

    /** Whether a member with this id was removed. */
    public boolean wasRemoved(long id) {
        return removed.contains(id);
    }

    /** Ids of removed members in unsigned order. */
    public List<Long> removed() {
        return List.copyOf(removed);
    }

    public boolean isEmpty() {
        return members.isEmpty();
    }

    /** Version of the table. It increases with every change. */
    public long version() {
        return version.get();
    }

    /** A member other than {@code id} that uses one of these peer URLs, or null. */
    public @Nullable MemberRow ownerOf(List<String> peerUrls, long id) {
        for (MemberRow row : members.values()) {
            if (row.id() != id && row.peerUrls().stream().anyMatch(peerUrls::contains)) {
                return row;
            }
        }
        return null;
    }

    /** The Raft configuration given by the roles. */
    public Membership membership() {
        TreeSet<Long> voters = new TreeSet<>();
        TreeSet<Long> outgoing = new TreeSet<>();
        TreeSet<Long> learners = new TreeSet<>();
        boolean joint = false;
        for (MemberRow row : members.values()) {
            switch (row.role()) {
                case VOTER -> {
                    voters.add(row.id());
                    outgoing.add(row.id());
                }
                case INCOMING -> voters.add(row.id());
                case OUTGOING -> outgoing.add(row.id());
                case DEMOTED -> {
                    outgoing.add(row.id());
                    learners.add(row.id());
                }
                case LEARNER -> learners.add(row.id());
                case REMOVED -> throw new IllegalStateException("the member table contains a removed member");
            }
            joint |= row.role() == MemberRole.INCOMING
                    || row.role() == MemberRole.OUTGOING
                    || row.role() == MemberRole.DEMOTED;
        }
        return new Membership(voters, joint ? outgoing : new TreeSet<>(), learners);
    }

    /** Adds or replaces a member, or records that it was removed. Apply thread. */
    public void put(MemberRow row) {
        if (row.role() == MemberRole.REMOVED) {
            members.remove(row.id());
            removed.add(row.id());
        } else {
            members.put(row.id(), row);
        }
        version.incrementAndGet();
    }

    /** Replaces the content with that of another table, which must not be used afterwards. Apply thread. */
    public void adopt(MemberTable next) {
        removed = next.removed;
        members = next.members;
        version.incrementAndGet();
    }

    /**
     * Sets every member's role from a configuration. Members that are not part of it are removed. Apply thread.
     *
     * @return the changed rows
     * @throws IllegalStateException if the configuration contains an id that is not a member
     */
    public List<MemberRow> assign(Membership membership) {
        List<MemberRow> changed = new ArrayList<>();
        for (MemberRow row : rows()) {
            MemberRole role = MemberRole.in(membership, row.id());
            if (role == null) {
                changed.add(MemberRow.removed(row.id()));
            } else if (role != row.role()) {
                changed.add(row.withRole(role));
            }
        }
        changed.forEach(this::put);
        if (!membership().equals(membership)) {
            throw new IllegalStateException(
                    "configuration " + membership + " does not match the members " + members.values());
        }
        return changed;
    }
}

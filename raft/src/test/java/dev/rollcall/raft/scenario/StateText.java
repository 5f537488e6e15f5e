package dev.rollcall.raft.scenario;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.sim.DurableLog;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.ArrayList;
import java.util.List;

/** Formats the state of members. */
final class StateText {
    private StateText() {}

    /**
     * Formats role, term, vote, leader and log state. The durable index appears only if it differs from the last one,
     * the applied index only if it differs from the commit index.
     */
    static String status(TestMember member) {
        if (member.isDown()) {
            return member.id() + " down";
        }
        RaftStatus status = member.driver().status();
        String text = member.id() + " " + member.role()
                + " term=" + member.term()
                + " vote=" + orNone(member.vote())
                + " leader=" + orNone(member.leader())
                + (status.log().first() > 1 ? " first=" + status.log().first() : "")
                + " last=" + status.lastIndex()
                + (status.log().durable() == status.lastIndex()
                        ? ""
                        : " durable=" + status.log().durable())
                + " commit=" + status.commit()
                + (status.log().applied() == status.commit()
                        ? ""
                        : " applied=" + status.log().applied());
        return status.transferTarget() == 0 ? text : text + " transfer=" + status.transferTarget();
    }

    /** Formats the leader's view of the other members, one line each. */
    static List<String> progress(TestMember member) {
        List<String> lines = new ArrayList<>();
        if (!member.leads()) {
            lines.add(member.id() + " is not the leader");
        }
        for (RaftStatus.Follower f : member.driver().status().followers()) {
            lines.add(member.id() + " of " + f.id() + " " + f.state() + " match=" + f.match() + " next=" + f.next()
                    + (f.inflightMessages() == 0 ? "" : " inflight=" + f.inflightMessages())
                    + (f.recentlyActive() ? "" : " quiet"));
        }
        return lines;
    }

    static String membership(TestMember member) {
        if (member.isDown()) {
            return member.id() + " down";
        }
        return member.id() + " members " + EntryText.of(member.driver().status().membership());
    }

    /** Formats the log contents that survive a crash. */
    static String disk(TestMember member) {
        DurableLog disk = member.disk();
        HardState hard = disk.hardState();
        List<Entry> entries = new ArrayList<>();
        for (long index = disk.base() + 1; index <= disk.lastIndex(); index++) {
            entries.add(disk.entry(index));
        }
        return member.id() + " disk term=" + hard.term() + " vote=" + orNone(hard.vote())
                + (disk.base() == 0 ? "" : " behind=" + disk.base())
                + " log=[" + EntryText.of(entries) + "]";
    }

    static String applied(TestMember member) {
        List<String> shown = new ArrayList<>();
        for (Entry entry : member.appliedEntries()) {
            shown.add(EntryText.of(entry));
        }
        return member.id() + " applied [" + String.join(" ", shown) + "]";
    }

    /** Formats the index up to which the log may be truncated while a follower receives a snapshot. */
    static String truncatable(TestMember member) {
        long through = member.driver().truncatableThrough();
        return member.id() + " truncatable " + (through == Long.MAX_VALUE ? "all" : "through " + through);
    }

    private static String orNone(long id) {
        return id == 0 ? "-" : String.valueOf(id);
    }
}

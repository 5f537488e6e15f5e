package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.store.port.LeaderMover;
import dev.rollcall.agent.store.port.LeaseClock;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.agent.store.port.ReadIndex;
import dev.rollcall.agent.store.port.RequestTimes;
import dev.rollcall.agent.store.port.RevisionNotifier;
import dev.rollcall.agent.store.port.StateSnapshots;

/**
 * Components of a member that the etcd services use.
 *
 * @param store read access to the replicated state
 * @param proposer proposes changes
 * @param readIndex makes reads linearizable
 * @param leaseClock renews leases and reads their remaining time
 * @param committedLog notifies of new revisions
 * @param leaderMover transfers leadership
 * @param copies snapshots and defragmentation
 * @param info state of the member
 * @param requestTimes receives durations of requests
 */
public record MemberComponents(
        StoreViews store,
        Proposer proposer,
        ReadIndex readIndex,
        LeaseClock leaseClock,
        RevisionNotifier committedLog,
        LeaderMover leaderMover,
        StateSnapshots copies,
        MemberInfo info,
        RequestTimes requestTimes) {}

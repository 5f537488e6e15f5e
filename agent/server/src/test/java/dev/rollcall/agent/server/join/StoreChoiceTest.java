package dev.rollcall.agent.server.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.membership.ClusterIdentity;
import dev.rollcall.agent.transport.agents.StoreDescription;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.StatusResponse;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The cluster was founded by member 1. A store id of 0 stands for etcd. */
class StoreChoiceTest {
    private static final long CLUSTER = ClusterIdentity.clusterId(List.of(1L));

    private final StoreChoice choice = new StoreChoice();

    @Test
    void prefersGrownClusterToRepeatedFoundingWhateverTheRevisions() {
        for (long id : new long[] {0, 7}) {
            StoreView again = view(CLUSTER, id * 2, 900, 2, 1);
            for (StoreView grown : List.of(view(CLUSTER, id, 5, 4, 2, 3), view(CLUSTER, id, 5, 4, 2, 1, 3))) {
                StoreChoice first = new StoreChoice();
                assertEquals(again, first.choose(List.of(again), false));
                assertEquals(grown, first.choose(List.of(again, grown), true));
            }
        }
    }

    @Test
    void waitsInsteadOfFollowingEmptyOrRefoundedStore() {
        StoreView real = view(CLUSTER, 7, 50, 4, 2, 3);
        choice.choose(List.of(real), false);
        for (StoreView other : List.of(view(99, 0, 1, 2, 1), view(CLUSTER, 8, 6, 2, 1))) {
            assertFalse(choice.confirm(other));
            assertEquals(real.endpoint(), choice.choose(List.of(other), false).endpoint());
            assertEquals(real.withoutLeader(), choice.choose(List.of(other, real.withoutLeader()), true));
        }
    }

    @Test
    void followsRestoredOrForcedStoreWhileOtherMembersStayDown() {
        StoreView restored = view(99, 8, 20, 4, 1);
        StoreView forced = view(CLUSTER, 8, 50, 6, 1);
        StoreView restoredEtcd = view(CLUSTER, 0, 20, 2, 1);
        for (StoreView next : List.of(restored, forced, restoredEtcd)) {
            StoreChoice each = new StoreChoice();
            each.choose(List.of(view(CLUSTER, next.storeId() == 0 ? 0 : 7, 50, 4, 2, 1, 3)), true);
            assertEquals(next, each.choose(List.of(next), false));
        }
    }

    @Test
    void neverFollowsNewlyFoundedStore() {
        StoreView real = founded(view(CLUSTER, 7, 50, 4, 1));
        StoreView again = founded(view(CLUSTER, 8, 900, 9, 1));
        StoreView withOtherFlags = founded(view(99, 9, 60, 2, 1));
        StoreView emptyEtcd = view(CLUSTER, 0, 1, 2, 1);
        choice.choose(List.of(real), true);
        for (StoreView other : List.of(again, withOtherFlags, emptyEtcd)) {
            assertFalse(choice.confirm(other));
            assertEquals(real.withoutLeader(), choice.choose(List.of(other), true));
        }
        assertTrue(choice.confirm(real));
        StoreView restored = view(99, 10, 20, 4, 1);
        assertEquals(restored, choice.choose(List.of(restored), true));
    }

    @Test
    void refusesFoundingBeforeItsVotersHaveMet() {
        choice.choose(List.of(founded(view(CLUSTER, 7, 1, 2, 1, 2, 3))), true);
        StoreView again = founded(view(CLUSTER, 0, 5, 2, 1, 2, 3));
        assertFalse(choice.confirm(again));
        assertEquals(7, choice.choose(List.of(again), true).storeId());
    }

    @Test
    void leavesRepeatedFoundingForTheGrownCluster() {
        choice.choose(List.of(founded(view(CLUSTER, 8, 900, 2, 1))), true);
        StoreView grown = founded(view(CLUSTER, 7, 50, 4, 2, 3));
        assertEquals(grown, choice.choose(List.of(founded(view(CLUSTER, 8, 900, 2, 1)), grown), true));
    }

    private static StoreView founded(StoreView view) {
        return new StoreView(
                view.endpoint(),
                view.status(),
                view.store().toBuilder().setFounded(true).build());
    }

    @Test
    void staysWhenLargerStoreTakesOverAnAddress() {
        StoreView own = view(CLUSTER, 7, 50, 4, 2, 3);
        StoreView foreign = view(99, 8, 9_000, 9, 1);
        choice.choose(List.of(own), true);
        assertEquals(own, choice.choose(List.of(foreign, own), true));
        assertEquals(own.endpoint(), choice.choose(List.of(foreign), false).endpoint());
    }

    @Test
    void recognizesNewMemberOfStoreWithoutId() {
        choice.choose(List.of(view(CLUSTER, 0, 50, 4, 1, 2, 3)), true);
        choice.membersChanged(view(CLUSTER, 0, 50, 4, 2, 3, 4).members());
        assertTrue(choice.confirm(view(CLUSTER, 0, 60, 5, 4, 3, 5)));
    }

    /** @param members the first one responds */
    private static StoreView view(long clusterId, long storeId, long revision, long term, long... members) {
        ResponseHeader header = ResponseHeader.newBuilder()
                .setClusterId(clusterId)
                .setMemberId(members[0])
                .setRevision(revision)
                .build();
        return new StoreView(
                new StoreEndpoint("n" + members[0], 2379),
                StatusResponse.newBuilder()
                        .setHeader(header)
                        .setLeader(members[0])
                        .setRaftTerm(term)
                        .build(),
                StoreDescription.newBuilder()
                        .setStoreId(storeId)
                        .addAllMembers(LongStream.of(members)
                                .mapToObj(id -> Member.newBuilder().setID(id).build())
                                .toList())
                        .build());
    }
}

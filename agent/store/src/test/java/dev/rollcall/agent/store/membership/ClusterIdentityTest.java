package dev.rollcall.agent.store.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterIdentityTest {
    /** Ids in the log of an etcd 3.7.1 with these peer URLs. */
    @Test
    void idsEqualThoseOfEtcd() {
        long first = ClusterIdentity.memberId(List.of("http://127.0.0.1:5303"), "etcd-cluster");
        long second = ClusterIdentity.memberId(List.of("http://127.0.0.1:5304"), "etcd-cluster");
        assertEquals("effd26025030613c", Long.toHexString(first));
        assertEquals("70d0a7b888256e73", Long.toHexString(second));
        assertEquals("240a1665973c77f7", Long.toHexString(ClusterIdentity.clusterId(List.of(first, second))));
    }
}

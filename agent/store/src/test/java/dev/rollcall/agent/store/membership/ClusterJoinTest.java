package dev.rollcall.agent.store.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.peer.ClusterInfo;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterJoinTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private ClusterJoin joining;

    private final List<MemberRow> members = new ArrayList<>();

    @BeforeEach
    void flags() throws ConfigException {
        joining = joining("n1=http://a:1,n2=http://b:2,n2=http://b:3");
        members.add(row(1, "n1", "http://a:1"));
        members.add(row(2, "", "http://b:3", "http://b:2"));
    }

    private ClusterJoin joining(String initialCluster) throws ConfigException {
        Map<String, List<HttpUrl>> initial = new LinkedHashMap<>();
        for (String member : initialCluster.split(",", -1)) {
            String[] nameAndUrl = member.split("=", 2);
            initial.computeIfAbsent(nameAndUrl[0], name -> new ArrayList<>()).add(HttpUrl.parse(nameAndUrl[1]));
        }
        return new ClusterJoin(TestConfigs.of(
                "n2",
                directory.resolve("n2"),
                new MemberConfig.Urls(List.of(), List.of(), List.of()),
                new MemberConfig.Bootstrap(
                        TestConfigs.urls("http://b:2,http://b:3"), initial, true, "etcd-cluster", false)));
    }

    private static MemberRow row(long id, String name, String... urls) {
        return new MemberRow(id, name, MemberRole.VOTER, List.of(urls), List.of());
    }

    private ClusterInfo cluster(boolean confirmed, Map<Long, UUID> directories) {
        return new ClusterInfo(0xC1, confirmed, List.of(), members, directories);
    }

    private void assertRefused(String expected) {
        String message = String.valueOf(assertThrows(StartException.class, () -> joining.find(cluster(true, Map.of())))
                .getMessage());
        assertTrue(message.contains(expected), message);
    }

    @Test
    void findsMemberByUrlsInAnyOrder() {
        for (boolean confirmed : new boolean[] {true, false}) {
            ClusterInfo cluster = cluster(confirmed, Map.of(1L, new UUID(0, 1)));
            ClusterJoin.Result find = Objects.requireNonNull(joining.find(cluster));
            assertEquals(2, find.self().id());
            assertEquals(cluster, find.cluster());
        }
    }

    @Test
    void waitsIfMissingInUnconfirmedList() {
        members.remove(1);
        assertNull(joining.find(cluster(false, Map.of())));
        assertRefused(
                "cluster c1 has no member with the peer URLs [http://b:2, http://b:3]: add it first with member add");
    }

    @Test
    void refusesMemberThatHasRunBefore() {
        assertTrue(String.valueOf(assertThrows(
                                StartException.class, () -> joining.find(cluster(true, Map.of(2L, new UUID(0, 2)))))
                        .getMessage())
                .contains("remove and add this member"));
        members.set(1, row(2, "n2", "http://b:2", "http://b:3"));
        assertRefused("remove and add this member");
    }

    @Test
    void refusesDifferentMemberList() throws ConfigException {
        members.add(row(3, "n3", "http://c:1"));
        assertRefused("has a member at [http://c:1] that is missing in --initial-cluster");
        members.remove(2);
        members.set(0, row(1, "other", "http://a:1"));
        assertRefused("has the name n1 for the member at [http://a:1], but its name in cluster c1 is other");
        members.set(0, row(1, "n1", "http://a:9"));
        assertRefused("has n1 at [http://a:1], which cluster c1 does not have");
    }

    @Test
    void requiresOtherMembers() {
        String message = String.valueOf(assertThrows(StartException.class, () -> joining("n2=http://b:2,n2=http://b:3"))
                .getMessage());
        assertTrue(message.contains("contains only n2"), message);
    }
}

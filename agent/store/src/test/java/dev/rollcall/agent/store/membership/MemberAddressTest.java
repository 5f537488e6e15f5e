package dev.rollcall.agent.store.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.sqlite.AddressFile;
import dev.rollcall.storage.sqlite.DataDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberAddressTest {
    /** Address in TEST-NET-3 (RFC 5737), assigned to no interface. */
    private static final String REMOTE_URL = "http://203.0.113.7:2380";

    @TempDir
    private Path directory;

    @Test
    void usesLoopbackForClusterOnOneHost() throws ConfigException {
        MemberAddress address = of("http://localhost:2380");
        assertEquals("localhost", address.host());
        assertEquals(List.of(new HttpUrl("localhost", 2380)), listenPeerUrls(address));
        assertEquals(List.of(new HttpUrl("localhost", 2379)), address.clientUrls());
    }

    @Test
    void usesHostOfPeerUrl() throws ConfigException {
        MemberAddress address = of("", "http://0.0.0.0:2379", "", REMOTE_URL);
        assertEquals("203.0.113.7", address.host());
        assertEquals(List.of(new HttpUrl("203.0.113.7", 2379)), address.clientUrls());
    }

    @Test
    void listensOnlyAtAddressOfPeerUrl() throws ConfigException {
        assertEquals(List.of(), listenPeerUrls(of(REMOTE_URL)));
        assertEquals(List.of(new HttpUrl("127.0.0.1", 2381)), listenPeerUrls(of("http://127.0.0.1:2381")));
    }

    @Test
    void flagsTakePrecedence() throws ConfigException {
        MemberAddress address = of("http://127.0.0.1:1", "http://0.0.0.0:2", "http://front:3", REMOTE_URL);
        assertEquals(List.of(new HttpUrl("127.0.0.1", 1)), listenPeerUrls(address));
        assertEquals(List.of(new HttpUrl("front", 3)), address.clientUrls());
    }

    @Test
    void keepsLostAddressWhoseInterfaceIsGone() throws Exception {
        Files.writeString(directory.resolve("addresses"), "203.0.113.7 none0\n");
        MemberAddress address = of("", "http://localhost:2379", "http://203.0.113.7:3,http://front:4", REMOTE_URL);
        address.refresh();
        assertEquals("203.0.113.7", address.host());
        assertEquals(List.of(HttpUrl.of(REMOTE_URL)), address.peerUrls());
        assertEquals(List.of(new HttpUrl("203.0.113.7", 3), new HttpUrl("front", 4)), address.clientUrls());
        assertTrue(address.peerUrls().containsAll(listenPeerUrls(address)));
    }

    @Test
    void remembersAddressesAfterRemovalOfMember() throws Exception {
        Files.writeString(directory.resolve("addresses"), "203.0.113.7 none0\n");
        DataDirectory.setAside(directory);
        assertTrue(new ReplacedAddresses(directory).isOwn("203.0.113.7"));
    }

    @Test
    void keepsAddressThatHostNeverHad() throws ConfigException {
        MemberAddress address = of(REMOTE_URL);
        address.refresh();
        address.refresh();
        assertEquals("203.0.113.7", address.host());
        assertEquals(Map.of(), new AddressFile(directory).read());
    }

    @Test
    void savesAddressesOfHost() throws ConfigException {
        Optional<String> own = HostAddress.primary();
        Assumptions.assumeTrue(own.isPresent(), "this host has no address but loopback: connect it to a network");
        of(new HttpUrl(own.get(), 2380).toString()).refresh();
        assertEquals(Set.of(own.get()), new AddressFile(directory).read().keySet());
    }

    private static List<HttpUrl> listenPeerUrls(MemberAddress address) {
        return new PeerListenUrls(address).of(address.storedPeerUrls()).urls();
    }

    private MemberAddress of(String peerUrl) throws ConfigException {
        return of("", "http://localhost:2379", "http://localhost:2379", peerUrl);
    }

    private MemberAddress of(String listenPeers, String listenClients, String advertiseClients, String peerUrl)
            throws ConfigException {
        MemberConfig config = TestConfigs.of(
                "box",
                directory,
                new MemberConfig.Urls(
                        TestConfigs.urls(listenPeers),
                        TestConfigs.urls(listenClients),
                        TestConfigs.urls(advertiseClients)),
                new MemberConfig.Bootstrap(
                        TestConfigs.urls("http://localhost:2380"), Map.of(), false, "etcd-cluster", false));
        MemberTable members = new MemberTable();
        members.put(new MemberRow(1, "box", MemberRole.VOTER, List.of(peerUrl), List.of()));
        return new MemberAddress(config, members, 1, new ReplacedAddresses(directory));
    }
}

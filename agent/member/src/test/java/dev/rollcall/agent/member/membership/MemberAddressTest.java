package dev.rollcall.agent.member.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.member.api.MemberConfig;
import dev.rollcall.agent.net.HostAddress;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.sqlite.AddressFile;
import dev.rollcall.storage.sqlite.DataDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberAddressTest {
    /** Address in TEST-NET-3 (RFC 5737), assigned to no interface. */
    private static final String REMOTE_URL = "http://203.0.113.7:2380";

    @TempDir
    private Path directory;

    private DataDirectory data;

    @BeforeEach
    void open() {
        data = DataDirectory.open(directory);
    }

    @Test
    void usesLoopbackForClusterOnOneHost() throws ConfigException {
        MemberAddress address = of("http://localhost:2380");
        assertEquals("localhost", address.host());
        assertEquals(List.of(new HttpUrl("localhost", 2380)), address.listenPeerUrls());
        assertEquals(List.of(new HttpUrl("localhost", 2379)), address.clientUrls());
    }

    @Test
    void usesHostOfPeerUrl() throws ConfigException {
        MemberAddress address = of("", "http://0.0.0.0:2379", "", REMOTE_URL);
        assertEquals("203.0.113.7", address.host());
        assertEquals(List.of(new HttpUrl("203.0.113.7", 2379)), address.clientUrls());
    }

    @Test
    void listensAtAllAddressesIfPeerUrlIsNotLocal() throws ConfigException {
        assertEquals(List.of(new HttpUrl("0.0.0.0", 2380)), of(REMOTE_URL).listenPeerUrls());
        assertEquals(List.of(new HttpUrl("0.0.0.0", 2380)), of("http://n1:2380").listenPeerUrls());
        assertEquals(
                List.of(new HttpUrl("127.0.0.1", 2381)),
                of("http://127.0.0.1:2381").listenPeerUrls());
    }

    @Test
    void flagsTakePrecedence() throws ConfigException {
        MemberAddress address = of("http://127.0.0.1:1", "http://0.0.0.0:2", "http://front:3", REMOTE_URL);
        assertEquals(List.of(new HttpUrl("127.0.0.1", 1)), address.listenPeerUrls());
        assertEquals(List.of(new HttpUrl("front", 3)), address.clientUrls());
    }

    @Test
    void replacesLostAddressInAllUrls() throws ConfigException {
        new AddressFile(data).write(Map.of("203.0.113.7", "none0"));
        String next = HostAddress.ofDefaultRoute().orElse("203.0.113.7");
        MemberAddress address = of("", "http://localhost:2379", "http://203.0.113.7:3,http://front:4", REMOTE_URL);
        assertEquals("203.0.113.7", address.host());

        address.refresh();
        assertEquals(next, address.host());
        assertEquals(List.of(new HttpUrl(next, 2380)), address.peerUrls());
        assertEquals(List.of(new HttpUrl(next, 3), new HttpUrl("front", 4)), address.clientUrls());
    }

    @Test
    void keepsAddressThatHostNeverHad() throws ConfigException {
        MemberAddress address = of(REMOTE_URL);
        address.refresh();
        address.refresh();
        assertEquals("203.0.113.7", address.host());
        assertEquals(Map.of(), new AddressFile(data).read());
    }

    @Test
    void savesAddressesOfHost() throws ConfigException {
        Optional<String> own = HostAddress.primary();
        Assumptions.assumeTrue(own.isPresent(), "this host has no address but loopback: connect it to a network");
        of(new HttpUrl(own.get(), 2380).toString()).refresh();
        assertEquals(Map.of(own.get(), HostAddress.interfaceOf(own.get()).orElseThrow()), new AddressFile(data).read());
    }

    @AfterEach
    void close() {
        data.close();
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
        return new MemberAddress(config, members, 1, new ReplacedAddresses(new AddressFile(data)));
    }
}

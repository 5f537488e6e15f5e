package dev.rollcall.agent.store.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import dev.rollcall.client.fixture.TcpKeepAlive;
import dev.rollcall.raft.driver.DirectoryId;
import dev.rollcall.raft.driver.HandshakeIdentity;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeersTest {
    private static final long CLUSTER = 77;
    private static final ClusterInfo CLUSTER_INFO = new ClusterInfo(
            CLUSTER,
            true,
            List.of(new MemberRow(-1, "", MemberRole.VOTER, List.of("http://a:1"), List.of())),
            List.of(
                    new MemberRow(
                            -1,
                            "n\u00e9",
                            MemberRole.VOTER,
                            List.of("http://a:1", "http://b:2"),
                            List.of("http://c:3")),
                    new MemberRow(4, "", MemberRole.LEARNER, List.of("http://d:4"), List.of())),
            new TreeMap<>(Map.of(-1L, new UUID(7, 8))));

    private static final PeerTls PLAIN = new PeerTls(null, true);
    private static final Validity VALID = Validity.of(Duration.ofDays(1));
    private static final List<String> LOCAL = List.of("localhost", "127.0.0.1");

    @TempDir
    private Path directory;

    private final Vertx vertx = Vertx.vertx();

    /** The garbage collector would close a client without a reference. */
    private final NetClient client = vertx.createNetClient();

    private final Map<Long, PeerTls> tls = new HashMap<>();
    private final Map<Long, HttpUrl> urls = new HashMap<>();
    private final Map<Long, UUID> directories = Map.of(1L, new UUID(0, 1), 2L, new UUID(0, 2));

    /** A member's peer connections and the events they reported. */
    private final class TestMember implements PeerEvents, LocalMembers {
        final BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        final BlockingQueue<String> roundTrips = new LinkedBlockingQueue<>();
        final Map<Long, UUID> bound = new ConcurrentHashMap<>();
        final Set<Long> removed = ConcurrentHashMap.newKeySet();
        final long id;
        final Peers peers;
        volatile boolean founding = true;

        TestMember(long id, long cluster, UUID directory) {
            this(id, cluster, directory, Map.of());
        }

        TestMember(long id, long cluster, UUID directory, Map<Long, UUID> recovered) {
            this.id = id;
            bound.putAll(recovered);
            peers = new Peers(
                    vertx, new PeerIdentity(cluster, id, directory), tls.getOrDefault(id, PLAIN), this, this, 60_000);
        }

        TestMember start(long id) throws Exception {
            Await.value(peers.listen(List.of(url(id))));
            Map<Long, List<HttpUrl>> all = new HashMap<>();
            urls.forEach((member, url) -> all.put(member, List.of(url)));
            peers.members(all);
            return this;
        }

        @Override
        public boolean consensus(long from, Buffer message) {
            seen.add("raft " + from + " " + message);
            return !message.toString().equals("damaged");
        }

        @Override
        public boolean call(long from, FrameType type, Buffer payload) {
            seen.add(type + " " + from + " " + payload);
            return true;
        }

        @Override
        public void roundTrip(long peer, long nanos) {
            roundTrips.add(peer + (nanos > 0 ? " positive" : " not positive"));
        }

        @Override
        public void gone(long peer) {
            seen.add("gone " + peer);
        }

        @Override
        public void refused(long peer, Refusal refusal) {
            seen.add("refused by " + peer + " " + refusal.kind());
        }

        @Override
        public Map<Long, UUID> boundDirectories() {
            return Map.copyOf(bound);
        }

        @Override
        public boolean wasRemoved(long member) {
            return removed.contains(member);
        }

        @Override
        public boolean isFounding() {
            return founding;
        }

        @Override
        public List<HttpUrl> ownUrls() {
            return List.of(url(id));
        }

        @Override
        public Future<ClusterInfo> clusterInfo() {
            return Future.succeededFuture(CLUSTER_INFO);
        }

        @Override
        public void bind(long member, UUID directory) {
            bound.put(member, directory);
        }

        PeerTraffic traffic(long peer) {
            return Objects.requireNonNull(peers.traffic().get(peer));
        }

        String next() throws InterruptedException {
            return String.valueOf(seen.poll(30, TimeUnit.SECONDS));
        }
    }

    @BeforeEach
    void choosePorts() throws IOException {
        for (long id = 1; id <= 2; id++) {
            urls.put(id, freeUrl());
        }
    }

    @AfterEach
    void close() throws Exception {
        Await.value(vertx.close());
    }

    /** The member lists have old URLs for members 1 and 2. Only the URL of member 3 is correct. */
    @Test
    void findsMovedMembersThroughThirdMember() throws Exception {
        HttpUrl old = HttpUrl.of("http://127.0.0.1:1");
        urls.put(3L, freeUrl());
        Map<Long, List<HttpUrl>> list = Map.of(1L, List.of(old), 2L, List.of(old), 3L, List.of(url(3)));
        List<TestMember> members = new ArrayList<>();
        for (long id = 1; id <= 3; id++) {
            TestMember member = new TestMember(id, CLUSTER, new UUID(0, id));
            Await.value(member.peers.listen(List.of(url(id))));
            member.peers.members(list);
            members.add(member);
        }
        members.forEach(member -> Await.until("the state is reached", () -> member.peers.active() == 2));
    }

    private static HttpUrl freeUrl() {
        return HttpUrl.of("http://127.0.0.1:" + FreePorts.next());
    }

    private HttpUrl url(long id) {
        return Objects.requireNonNull(urls.get(id));
    }

    private TestMember member(long id) throws Exception {
        return new TestMember(id, CLUSTER, Objects.requireNonNull(directories.get(id))).start(id);
    }

    private static byte[] bytes(String text) {
        return Buffer.buffer(text).getBytes();
    }

    @Test
    void sendsMessagesAndCallsInBothDirections() throws Exception {
        TestMember one = member(1);
        TestMember two = member(2);
        Await.until("the state is reached", () -> one.peers.call(2, FrameType.FORWARD, bytes("call")));
        assertEquals("FORWARD 1 call", two.next());
        Await.until("the state is reached", () -> two.peers.active() == 1);
        two.peers.send(1, bytes("hello"), true);
        assertEquals("raft 2 hello", one.next());
        assertEquals(new UUID(0, 2), one.bound.get(2L));
    }

    /** For example, a virtual machine was cloned. Each of the two processes would vote. */
    @Test
    void reportsMemberWithCopiedDirectory() throws Exception {
        TestMember one = member(1);
        TestMember two = member(2);
        Await.until("the member is connected", () -> two.peers.active() == 1);
        two.peers.send(1, bytes("hello"), true);
        assertEquals("raft 2 hello", one.next());

        TestMember copy = new TestMember(2, CLUSTER, Objects.requireNonNull(directories.get(2L)));
        copy.peers.members(Map.of(1L, List.of(url(1)), 2L, List.of(url(2))));
        Await.until("the copy is reported", () -> {
            two.peers.send(1, bytes("hello"), true);
            copy.peers.send(1, bytes("hello"), true);
            return one.peers.missing(Long.MAX_VALUE).getOrDefault(2L, "").contains("two processes run as this member");
        });
    }

    private CertificateDirectory certificates(String name) throws IOException {
        return CertificateDirectory.open(directory.resolve(name), "ca", VALID);
    }

    /** Gives a member a certificate, and another one for the connections that it opens. */
    private void encrypt(long id, CertificateDirectory issuer, List<String> hosts, List<String> clientHosts)
            throws IOException {
        TlsSettings.Files files = new TlsSettings.Files(
                issuer.issue("peer" + id, null, Use.PEER, hosts, VALID),
                issuer.issue("client" + id, null, Use.PEER, clientHosts, VALID),
                certificates("ca").caFile(),
                null);
        TlsSettings.Verification verification = new TlsSettings.Verification(true, true, List.of(), List.of());
        TlsCredentials credentials =
                TlsCredentials.of("peers", new TlsSettings(files, verification, TlsSettings.Protocols.DEFAULT));
        tls.put(id, new PeerTls(credentials, true));
        urls.put(id, new HttpUrl("127.0.0.1", url(id).port(), true));
    }

    @Test
    void encryptedMembersExchangeMessages() throws Exception {
        encrypt(1, certificates("ca"), LOCAL, LOCAL);
        encrypt(2, certificates("ca"), List.of("127.0.0.1"), List.of("localhost"));
        sendsMessagesAndCallsInBothDirections();
        assertEquals(CLUSTER_INFO, ClusterInfoRequest.send(url(1), Objects.requireNonNull(tls.get(2L))));
        assertThrows(IOException.class, () -> ClusterInfoRequest.send(new HttpUrl("127.0.0.1", url(1).port()), PLAIN));
        assertThrows(IOException.class, () -> ClusterInfoRequest.send(url(1), PLAIN));
    }

    @Test
    void memberThatRejectsACertificateCountsAsRunning() throws Exception {
        encrypt(1, certificates("ca"), LOCAL, LOCAL);
        encrypt(2, certificates("ca"), LOCAL, List.of("10.9.9.9"));
        member(1);
        PeerTls rejected = Objects.requireNonNull(tls.get(2L));
        assertThrows(ClusterInfoRequest.RefusedException.class, () -> ClusterInfoRequest.send(url(1), rejected));
    }

    @Test
    void memberThatCannotBeVerifiedCountsAsRunning() throws Exception {
        encrypt(1, certificates("other"), LOCAL, LOCAL);
        encrypt(2, certificates("ca"), List.of("10.9.9.9"), LOCAL);
        member(1);
        member(2);
        PeerTls own = Objects.requireNonNull(tls.get(2L));
        assertRunning(url(1), own, "is signed by an unknown authority");
        assertRunning(url(2), own, "127.0.0.1");
        assertRunning(url(2), PLAIN, "needs a certificate");
    }

    private static void assertRunning(HttpUrl url, PeerTls own, String reason) {
        Exception refused =
                assertThrows(ClusterInfoRequest.RefusedException.class, () -> ClusterInfoRequest.send(url, own));
        assertTrue(refused.toString().contains(reason), refused::toString);
    }

    @Test
    void founderIsRecognizedWithoutTrust() throws Exception {
        encrypt(1, certificates("other"), LOCAL, LOCAL);
        encrypt(2, certificates("ca"), LOCAL, LOCAL);
        PeerTls own = Objects.requireNonNull(tls.get(1L));
        TestMember untrusted = member(1);
        TestMember rejecting = member(2);
        for (TestMember peer : List.of(untrusted, rejecting)) {
            HttpUrl url = url(peer.id);
            assertEquals(PeerKind.FOUNDER, kind(url, own, CLUSTER));
            assertEquals(PeerKind.FOUNDER, kind(new HttpUrl(url.host(), url.port()), PLAIN, CLUSTER));
            assertEquals(PeerKind.MEMBER, kind(url, own, CLUSTER + 1));
            peer.founding = false;
            assertEquals(PeerKind.MEMBER, kind(url, own, CLUSTER));
        }
    }

    @Test
    void proxyThatEndsTlsIsOfUnknownKind() throws Exception {
        encrypt(1, certificates("ca"), LOCAL, LOCAL);
        PeerTls own = Objects.requireNonNull(tls.get(1L));
        var options = Objects.requireNonNull(own.credentials()).serverOptions();
        Await.value(vertx.createNetServer()
                .connectHandler(socket -> socket.pause().upgradeToSsl(options).onComplete(done -> socket.close()))
                .listen(url(1).port(), "127.0.0.1"));
        assertEquals(PeerKind.UNKNOWN, kind(url(1), own, CLUSTER));
        assertEquals(PeerKind.UNKNOWN, kind(url(1), PLAIN, CLUSTER));
    }

    private static PeerKind kind(HttpUrl url, PeerTls own, long clusterId) {
        return assertThrows(
                        ClusterInfoRequest.RefusedException.class, () -> ClusterInfoRequest.send(url, own, clusterId))
                .kind();
    }

    @Test
    void memberWithTheOtherSchemeCountsAsRunning() throws Exception {
        encrypt(1, certificates("ca"), LOCAL, LOCAL);
        member(1);
        member(2);
        PeerTls encrypted = Objects.requireNonNull(tls.get(1L));
        for (HttpUrl right : List.of(url(1), url(2))) {
            HttpUrl wrong = new HttpUrl(right.host(), right.port(), !right.tls());
            var refused = assertThrows(
                    ClusterInfoRequest.RefusedException.class,
                    () -> ClusterInfoRequest.send(wrong, wrong.tls() ? encrypted : PLAIN));
            assertEquals("wrong scheme: it responds at " + right, refused.getMessage());
            assertEquals(PeerKind.MEMBER, refused.kind());
        }
    }

    @Test
    void proxyWithoutItsMemberCountsAsDown() throws Exception {
        encrypt(1, certificates("ca"), LOCAL, LOCAL);
        Await.value(vertx.createNetServer().connectHandler(NetSocket::close).listen(url(1).port(), "127.0.0.1"));
        for (HttpUrl url : List.of(url(1), new HttpUrl("127.0.0.1", url(1).port()))) {
            Exception failure = assertThrows(
                    IOException.class, () -> ClusterInfoRequest.send(url, Objects.requireNonNull(tls.get(1L))));
            assertFalse(failure instanceof ClusterInfoRequest.RefusedException, failure::toString);
        }
    }

    /** All members have certificates, but only the URL of member 1 has been changed to https yet. */
    @Test
    void membersChangeToEncryptionOneAfterTheOther() throws Exception {
        HttpUrl plain = url(2);
        encrypt(1, certificates("ca"), LOCAL, LOCAL);
        encrypt(2, certificates("ca"), LOCAL, LOCAL);
        urls.put(2L, plain);
        sendsMessagesAndCallsInBothDirections();
    }

    /** Member 2 is refused in both directions, or only where it connects. */
    @ParameterizedTest
    @CsvSource({
        "other, 127.0.0.1, 127.0.0.1, Path does not chain with any of the trust anchors",
        "ca, 10.9.9.9, 10.9.9.9, No subject alternative names matching IP address 127.0.0.1",
        "ca, 127.0.0.1, 10.9.9.9, ''",
    })
    void refusesMembersThatCannotProveTheirIdentity(String issuer, String host, String clientHost, String reason)
            throws Exception {
        encrypt(1, certificates("ca"), LOCAL, LOCAL);
        encrypt(2, certificates(issuer), List.of(host), List.of(clientHost));
        TestMember one = member(1);
        TestMember two = member(2);
        if (reason.isEmpty()) {
            Await.until("member 1 is connected", () -> one.peers.active() == 1);
            one.bound.clear();
        } else {
            Await.until(
                    "member 1 reports why member 2 is refused",
                    () -> one.peers.missing(1).getOrDefault(2L, "").contains(reason));
        }
        Await.until(
                "member 2 is refused",
                () -> two.peers.missing(1).getOrDefault(1L, "").contains("connection"));
        assertEquals(0, two.peers.active());
        assertNull(one.bound.get(2L), "no handshake of member 2 was read");
    }

    /** A peer whose host has vanished sends nothing, and its connection would stay open. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void acceptedConnectionsUseTcpKeepAlive() throws Exception {
        member(1);
        TestMember two = member(2);
        Await.until("the members are connected", () -> two.peers.active() == 1);
        Await.until("the connections have a timer", () -> TcpKeepAlive.isEnabled(url(1).port()));
    }

    @Test
    void countsRoundTripsAndFailures() throws Exception {
        TestMember one = member(1);
        TestMember two = member(2);
        assertEquals("2 positive", one.roundTrips.poll(30, TimeUnit.SECONDS));
        assertEquals("1 positive", two.roundTrips.poll(30, TimeUnit.SECONDS));
        two.peers.send(1, bytes("damaged"), true);
        Await.until("the state is reached", () -> one.traffic(2).receivedFailures() == 1);
        assertEquals("raft 2 damaged", one.next());
        assertEquals(0, one.traffic(2).disconnects());
        Await.value(two.peers.close());
        Await.until("the state is reached", () -> one.traffic(2).disconnects() == 1);
        for (int i = 0; i < 10; i++) {
            one.peers.send(2, bytes("lost"), true);
        }
        assertTrue(one.traffic(2).sentFailures() >= 10);
        assertFalse(one.traffic(2).connected());
    }

    @Test
    void reportsStoppedPeerAndReconnects() throws Exception {
        TestMember one = member(1);
        TestMember two = member(2);
        Await.until("the state is reached", () -> one.peers.active() == 1);
        Await.value(two.peers.close());
        assertEquals("gone 2", one.next());
        assertFalse(one.peers.call(2, FrameType.FORWARD, bytes("lost")));
        TestMember restarted = member(2);
        Await.until("the state is reached", () -> one.peers.call(2, FrameType.FORWARD, bytes("found")));
        assertEquals("FORWARD 1 found", restarted.next());
    }

    @Test
    void refusesWrongIdentities() throws Exception {
        TestMember one = new TestMember(1, CLUSTER, new UUID(0, 1), Map.of(2L, new UUID(0, 2))).start(1);
        one.removed.add(9L);
        assertTrue(sendHandshake(handshake(CLUSTER, 2, 1, 99)).contains("remove and add this member"));
        assertTrue(sendHandshake(handshake(CLUSTER + 1, 2, 1, 2)).contains("--initial-cluster-token"));
        assertTrue(sendHandshake(handshake(CLUSTER, 9, 1, 2)).contains("was removed from cluster"));
        assertTrue(sendHandshake(handshake(CLUSTER, 2, 5, 2)).contains("check the peer URLs"));
        assertEquals("ACCEPTED", sendHandshake(handshake(CLUSTER, 2, 1, 2)));
        assertNull(one.seen.poll());
    }

    @Test
    void closesOldestConnectionWithoutHandshake() throws Exception {
        member(1);
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i <= Peers.MAX_HANDSHAKING; i++) {
                silent.add(new Socket(InetAddress.getLoopbackAddress(), url(1).port()));
            }
            silent.get(0).setSoTimeout(30_000);
            assertEquals(-1, silent.get(0).getInputStream().read());
            assertEquals("ACCEPTED", sendHandshake(handshake(CLUSTER, 2, 1, 2)));
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    void limitsFrameSizeBeforeHandshake() throws Exception {
        member(1);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), url(1).port())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream()
                    .write(Buffer.buffer()
                            .appendInt(Peers.HANDSHAKE_FRAME_BYTES + 1)
                            .appendByte((byte) FrameType.HANDSHAKE.code())
                            .appendInt(0)
                            .getBytes());
            assertEquals(-1, socket.getInputStream().read());
        }
    }

    @Test
    void limitsSendQueueOfSlowPeer() throws Exception {
        byte[] handshake = handshake(CLUSTER, 2, 1, 2).encode();
        Await.value(vertx.createNetServer()
                .connectHandler(socket -> socket.handler(new Frames(
                        (type, payload) -> {
                            socket.write(Frames.of(FrameType.ACCEPTED, handshake));
                            socket.pause();
                        },
                        what -> socket.close())))
                .listen(url(2).port(), "127.0.0.1"));
        TestMember one = member(1);
        Await.until("the consensus stream is connected", () -> one.peers.isConnectedFor(2, 0));
        byte[] call = new byte[1 << 20];
        Await.until("the state is reached", () -> one.peers.call(2, FrameType.FORWARD, call));
        int taken = 1;
        while (taken < 64 && one.peers.call(2, FrameType.FORWARD, call)) {
            taken++;
        }
        assertTrue(one.peers.isConnectedFor(2, 0));
        // The kernel and the socket also buffer data.
        assertTrue(taken >= Peers.CALLS_QUEUE_BYTES / call.length - 1 && taken < 64, "accepted " + taken + " MiB");
    }

    @Test
    void reportsRefusalOfNewDataDirectory() throws Exception {
        new TestMember(1, CLUSTER, new UUID(0, 1), Map.of(2L, new UUID(0, 2))).start(1);
        TestMember wiped = new TestMember(2, CLUSTER, new UUID(0, 99)).start(2);
        assertEquals("refused by 1 OTHER_DIRECTORY", wiped.next());
        assertFalse(wiped.peers.call(1, FrameType.FORWARD, bytes("never")));
    }

    @Test
    void reportsRefusalOfRemovedMember() throws Exception {
        TestMember one = member(1);
        TestMember two = member(2);
        Await.until("the state is reached", () -> one.peers.active() == 1 && two.peers.active() == 1);
        one.removed.add(2L);
        one.peers.members(Map.of(1L, List.of(url(1))));
        assertEquals("refused by 1 REMOVED", two.next());
        // A stream that is still connecting is refused at once, while the connected ones linger.
        Await.until("the removed member is disconnected", () -> !one.peers.isConnectedFor(2, 0));
    }

    @Test
    void connectsBackToUnlistedMember() throws Exception {
        TestMember one = new TestMember(1, CLUSTER, new UUID(0, 1));
        Await.value(one.peers.listen(List.of(url(1))));
        one.peers.members(Map.of());
        TestMember two = member(2);
        Await.until("the state is reached", () -> two.peers.call(1, FrameType.FORWARD, bytes("hello")));
        assertEquals("FORWARD 2 hello", one.next());
        Await.until("the state is reached", () -> one.peers.call(2, FrameType.FORWARD, bytes("reply")));
        assertEquals("FORWARD 1 reply", two.next());
        Await.until("the consensus stream is connected", () -> one.peers.isConnectedFor(2, 0));
        one.peers.members(Map.of(1L, List.of(url(1))));
        assertTrue(one.peers.isConnectedFor(2, 0), "a member list without it must not close the connection");
    }

    @Test
    void usesUrlsFromHandshakeOfMovedMember() throws Exception {
        TestMember one = new TestMember(1, CLUSTER, new UUID(0, 1));
        Await.value(one.peers.listen(List.of(url(1))));
        HttpUrl oldUrl = freeUrl();
        one.peers.members(Map.of(1L, List.of(url(1)), 2L, List.of(oldUrl)));
        TestMember two = member(2);
        Await.until("the state is reached", () -> one.peers.call(2, FrameType.FORWARD, bytes("reply")));
        assertEquals("FORWARD 1 reply", two.next());
    }

    @Test
    void sendsClusterInfo() throws Exception {
        member(1);
        assertEquals(CLUSTER_INFO, ClusterInfoRequest.send(url(1), PLAIN));
        assertThrows(IOException.class, () -> ClusterInfoRequest.send(url(2), PLAIN));
    }

    private static HandshakeMessage handshake(long cluster, long from, long to, long directory) {
        DirectoryId id = new DirectoryId(0, directory);
        return new HandshakeMessage(
                new HandshakeIdentity(HandshakeMessage.FORMAT, cluster, from, to, id), 1, List.of(), 25);
    }

    @Test
    void decodesSenderInHandshakeOfOtherFormat() {
        HandshakeIdentity old = new HandshakeIdentity(1, CLUSTER, 2, 1, new DirectoryId(0, 2));
        Buffer bytes = Buffer.buffer(new HandshakeMessage(old, 1, List.of(), 13).encode())
                .getBuffer(0, 46);
        assertEquals(old, HandshakeMessage.decode(bytes).sender());
    }

    /** Sends a handshake to member 1. Returns the type of the response or the reason of the refusal. */
    private String sendHandshake(HandshakeMessage handshake) throws Exception {
        BlockingQueue<String> responses = new LinkedBlockingQueue<>();
        client.connect(url(1).port(), "127.0.0.1").onSuccess(socket -> {
            socket.handler(new Frames(
                    (type, payload) -> responses.add(
                            type == FrameType.REFUSED ? Refusal.decode(payload).why() : type.name()),
                    responses::add));
            socket.write(Frames.of(FrameType.HANDSHAKE, handshake.encode()));
        });
        return String.valueOf(responses.poll(30, TimeUnit.SECONDS));
    }

    @Test
    void reportsPortInUse() throws Exception {
        try (ServerSocket taken = new ServerSocket(url(1).port())) {
            assertTrue(taken.isBound());
            TestMember second = new TestMember(1, CLUSTER, new UUID(0, 1));
            Throwable failure = second.peers
                    .listen(List.of(url(1)))
                    .toCompletionStage()
                    .handle((v, e) -> e)
                    .toCompletableFuture()
                    .get(30, TimeUnit.SECONDS);
            assertTrue(String.valueOf(failure).contains("--listen-peer-urls"), String.valueOf(failure));
        }
    }
}

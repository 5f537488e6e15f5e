package dev.rollcall.agent.storeclient.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.MemberBackend;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.lock.LockResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests locks and elections with jetcd, which calls the services, and etcdctl, which works with keys instead. */
class LockClientsTest {
    private final ApiFixture server = new ApiFixture();
    private final FakeMember member = new FakeMember(server.vertx());
    private final MemberBackend backend =
            new MemberBackend(server.vertx(), member.parts(), EtcdLimits.DEFAULT, MemberConfig.Auth.DEFAULT);
    private Client client;
    private String endpoint = "";

    @BeforeEach
    void connect() {
        endpoint = ServerFixture.endpoint(server.serve(new ConcurrencyBackend(server.vertx(), backend)))
                .toString();
        client = Client.builder().endpoints("http://" + endpoint).build();
    }

    @AfterEach
    void close() {
        client.close();
        server.close();
        backend.close();
        member.close();
    }

    private long lease() throws Exception {
        return get(client.getLeaseClient().grant(600)).getID();
    }

    @Test
    void jetcdLocks() throws Exception {
        Lock locks = client.getLockClient();
        LockResponse held = get(locks.lock(bytes("l"), lease()));
        assertTrue(held.getKey().toString(StandardCharsets.UTF_8).startsWith("l/"));
        CompletableFuture<LockResponse> waiting = locks.lock(bytes("l"), lease());
        server.until(
                "the second call waits", () -> backend.openStreams().watchers.sum() == 1);
        assertFalse(waiting.isDone());
        get(locks.unlock(held.getKey()));
        get(locks.unlock(get(waiting).getKey()));
        ExecutionException failure = assertThrows(ExecutionException.class, () -> get(locks.lock(bytes("l"), 77)));
        assertTrue(failure.toString().contains("etcdserver: requested lease not found"), failure::toString);
    }

    @Test
    void jetcdHoldsElections() throws Exception {
        Election elections = client.getElectionClient();
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        elections.observe(bytes("e"), new Election.Listener() {
            @Override
            public void onNext(LeaderResponse response) {
                seen.add(response.getKv().getValue().toString(StandardCharsets.UTF_8));
            }

            @Override
            public void onError(Throwable error) {
                seen.add("error " + error);
            }

            @Override
            public void onCompleted() {
                seen.add("end");
            }
        });
        CampaignResponse first = get(elections.campaign(bytes("e"), lease(), bytes("one")));
        assertEquals("one", seen.poll(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        CompletableFuture<CampaignResponse> second = elections.campaign(bytes("e"), lease(), bytes("two"));
        get(elections.proclaim(first.getLeader(), bytes("uno")));
        assertEquals("uno", seen.poll(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        get(elections.resign(first.getLeader()));
        get(second);
        assertEquals("two", seen.poll(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        assertEquals("two", get(elections.leader(bytes("e"))).getKv().getValue().toString(StandardCharsets.UTF_8));
    }

    /** A lock that etcdctl holds delays a call of the Lock service. */
    @Test
    void etcdctlSharesLocksWithTheService() throws Exception {
        Program.assume("etcdctl");
        CompletableFuture<LockResponse> waiting;
        try (Program holder = Program.start(ctl("lock", "l"))) {
            assertTrue(holder.lines(1).get(0).startsWith("l/"));
            waiting = client.getLockClient().lock(bytes("l"), lease());
            server.until("the call waits", () -> backend.openStreams().watchers.sum() == 1);
            holder.signal("TERM");
            get(waiting);
        }
        get(client.getLockClient().unlock(get(waiting).getKey()));
        assertEquals("done\n", Program.run(0, ctl("lock", "l", "echo", "done")));
    }

    @Test
    void etcdctlElects() throws Exception {
        Program.assume("etcdctl");
        try (Program candidate = Program.start(ctl("elect", "e", "me"));
                Program listener = Program.start(ctl("elect", "-l", "e"))) {
            List<String> leader = candidate.lines(2);
            assertEquals("me", leader.get(1));
            assertEquals(leader, listener.lines(2));
            assertEquals(
                    "me",
                    get(client.getElectionClient().leader(bytes("e")))
                            .getKv()
                            .getValue()
                            .toString(StandardCharsets.UTF_8));
        }
    }

    private List<String> ctl(String... arguments) {
        List<String> command = new ArrayList<>(List.of("etcdctl", "--endpoints=" + endpoint));
        command.addAll(List.of(arguments));
        return command;
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}

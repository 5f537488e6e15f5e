package dev.rollcall.agent.adapters.consul.http.kv;

import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** Tests transactions on a real etcd with its default limits; skipped if etcd is not installed. */
class RealEtcdTxnIT extends TxnTest {
    private static RealEtcd etcd;

    @BeforeAll
    static void startEtcd(@TempDir Path directory) {
        etcd = RealEtcd.assume(directory);
    }

    @AfterAll
    static void stopEtcd() {
        if (etcd != null) {
            etcd.close();
        }
    }

    @Override
    KvFixture open() {
        KvFixture agent = new KvFixture("127.0.0.1:" + etcd.port());
        Await.until("etcd is ready", () -> agent.delete("/v1/kv/?recurse").status() == 200);
        Await.value(agent.store.list("consul/"))
                .pairs()
                .forEach(left -> Await.value(agent.store.revoke(left.getLease()).otherwiseEmpty()));
        return agent;
    }
}

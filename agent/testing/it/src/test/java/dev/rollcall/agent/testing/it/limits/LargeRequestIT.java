package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests of the maximum size, which must also fit into peer messages, logs and responses. */
@LongTest
class LargeRequestIT {
    private static final int VALUE_BYTES = 17 << 20;
    private static final int REQUEST_BYTES = VALUE_BYTES + 100;
    private static final int LARGE_PUTS = 8;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[VALUE_BYTES]);
    private static final List<String> NAMES = List.of("n1", "n2", "n3");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @Test
    void replicatesLargestPut() {
        try (LiveCluster cluster = start()) {
            for (String name : NAMES) {
                put(cluster, name, VALUE, false);
            }
            for (String name : NAMES) {
                RangeRequest range = RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("n1"))
                        .build();
                RangeResponse response =
                        cluster.call(cluster.node(name), EtcdMethod.RANGE, range, RangeResponse.parser());
                assertEquals(VALUE, response.getKvs(0).getValue());
            }
            assertEquals(VALUE, put(cluster, "n1", VALUE, true).getPrevKv().getValue());
        }
    }

    @Test
    void servesSmallPutsDuringLargestPuts() throws Exception {
        try (LiveCluster cluster = start()) {
            ExecutorService writer = Executors.newSingleThreadExecutor();
            Future<?> large = writer.submit(() -> {
                for (int i = 0; i < LARGE_PUTS; i++) {
                    put(cluster, "n1", VALUE, false);
                }
            });
            writer.shutdown();
            while (!large.isDone()) {
                put(cluster, "n2", ByteString.copyFromUtf8("small"), false);
                put(cluster, "n3", ByteString.copyFromUtf8("small"), false);
            }
            large.get();
        }
    }

    private LiveCluster start() {
        // On a busy machine, one such entry can take more than the default second, and an election fails the put.
        List<String> flags = List.of("--max-request-bytes=" + REQUEST_BYTES, "--election-timeout=5000");
        LiveCluster cluster = new LiveCluster(directory, flags);
        NAMES.forEach(name -> cluster.node(name).jvm = List.of("-Xmx320m"));
        return cluster.start();
    }

    /** Puts a key with the name of the member that receives the request. */
    private static PutResponse put(LiveCluster cluster, String name, ByteString value, boolean previous) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(name))
                .setValue(value)
                .setPrevKv(previous)
                .build();
        return cluster.call(cluster.node(name), EtcdMethod.PUT, put, PutResponse.parser());
    }
}

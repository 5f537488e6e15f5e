package dev.rollcall.agent.testing.it.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.FaultyDisk;
import dev.rollcall.agent.testing.it.FaultyDisk.Call;
import dev.rollcall.agent.testing.it.FaultyDisk.Fault;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.Store;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a failing disk: the member must stop with an error message, and have all acknowledged writes after a restart. */
@LongTest
class DiskErrorIT {
    @TempDir
    Path directory;

    @ParameterizedTest(name = "{0} of {1}")
    @CsvSource({"FSYNC, log.db-wal", "WRITE, log.db-wal", "WRITE, state-1.db-wal"})
    void stopsAfterFailedSystemCall(Call call, String file) {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            Node node = cluster.node("n1");
            FaultyDisk disk = new FaultyDisk(node.data, directory);
            node.variables = disk.variables();
            cluster.start("n1");
            Store store = new Store(cluster, node);
            Map<String, String> acknowledged = new TreeMap<>();
            put(store, acknowledged, 50);

            disk.set(call, file, Fault.EIO);
            try {
                put(store, acknowledged, 1_000_000);
            } catch (RuntimeException e) {
                // Unknown outcome: the member has stopped or is about to.
            }
            assertNotEquals(0, node.process.awaitExit());
            List<String> errors = node.process
                    .log()
                    .lines()
                    .filter(line -> line.contains("ERROR"))
                    .toList();
            assertEquals(1, errors.size(), node.process.log());
            assertTrue(errors.get(0).contains("stopping this process: I/O error while"), errors.get(0));
            assertTrue(errors.get(0).contains(file.replace("-wal", "")), errors.get(0));

            disk.heal();
            node.start("new", List.of(node));
            cluster.awaitServing(node);
            Map<String, String> found = store.all();
            acknowledged.forEach((key, value) -> assertEquals(value, found.get(key), key));
            store.put("after", "1");
        }
    }

    private static void put(Store store, Map<String, String> acknowledged, int count) {
        for (int i = 0; i < count; i++) {
            String key = "key" + acknowledged.size();
            store.put(key, "value of " + key);
            acknowledged.put(key, "value of " + key);
        }
    }
}

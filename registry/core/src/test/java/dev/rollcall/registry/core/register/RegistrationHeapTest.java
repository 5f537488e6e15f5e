package dev.rollcall.registry.core.register;

import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the budgets of an agent's registrations and of the external services that it checks with their real memory. */
class RegistrationHeapTest {
    private static final int SERVICES = 100;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void afterChurn(boolean external, @TempDir Path directory) throws IOException {
        try (ManualCluster cluster = new ManualCluster(directory)) {
            ManualCluster.Agent agent = cluster.start("n1");
            cluster.store.put("elected", "n1");
            agent.checker.start(new KeyValue.Compare("elected", cluster.store.revision()));
            RetainedHeap heap = new RetainedHeap(agent, Vertx.class, InMemoryKeyValue.class);
            for (int i = 0; i < 4 * SERVICES; i++) {
                String id = "i" + i;
                ServiceDefinition web = ServiceDefinition.named("web")
                        .id(id)
                        .address("10.0.0.9")
                        .port(1_000 + i)
                        .check(CheckDefinition.tcp("10.0.0.9:80").build())
                        .build();
                if (external) {
                    ExternalService service = new ExternalService(web, "node", "", "");
                    agent.get(at -> at.external.register("web", id, earlier -> service, cluster.writer));
                } else {
                    agent.get(at -> at.services.registrar().register(web, false, ""));
                }
                if (i % 4 != 0) {
                    agent.get(at -> external
                            ? at.external.deregister("web", id, "", cluster.writer)
                            : at.services.registrar().deregister("web", id, ""));
                }
            }
            cluster.advance(Duration.ofMinutes(2));
            heap.assertWithin(agent.services.instances().heapBytes()
                    + agent.checker.heapBytes()
                    + agent.table.status().heapBytes());
        }
    }
}

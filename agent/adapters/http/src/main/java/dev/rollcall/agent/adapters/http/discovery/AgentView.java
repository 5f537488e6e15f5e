package dev.rollcall.agent.adapters.http.discovery;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Properties of the agent that {@code /v1/agent} returns.
 *
 * @param upstream returns the member that a client agent is connected to, as {@code host:port}; null if there is none
 * @param xds returns the state of xDS, with details if the reader may see all services; null before the first xDS call
 * @param handoverWarnings returns what a restart would end in spite of a handover; never fails
 */
public record AgentView(
        String id,
        String role,
        Supplier<@Nullable String> upstream,
        BooleanSupplier holdsStore,
        Function<Boolean, @Nullable JsonObject> xds,
        Supplier<Future<List<String>>> handoverWarnings,
        SecurityView security) {
    /** An agent on loopback whose handover keeps everything. */
    public AgentView(
            String id,
            String role,
            Supplier<@Nullable String> upstream,
            BooleanSupplier holdsStore,
            Function<Boolean, @Nullable JsonObject> xds) {
        this(id, role, upstream, holdsStore, xds, () -> Future.succeededFuture(List.of()), SecurityView.LOCAL);
    }
}

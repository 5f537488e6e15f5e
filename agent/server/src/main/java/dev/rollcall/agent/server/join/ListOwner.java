package dev.rollcall.agent.server.join;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.registry.core.table.SavedLists;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ties the saved lists to the store and the users of this agent. The id of a store cannot be asked for while it is away, so
 * the endpoints of {@code --join} stand for it, or the cluster of an identity.
 *
 * @param anyMember see {@link #reachAnyMember}
 * @param refusals see {@link #isRefusal}
 */
public record ListOwner(AgentConfig config, Gate gate, Supplier<Future<?>> anyMember, Predicate<Throwable> refusals)
        implements SavedLists.Owner {
    @Override
    public String name() {
        return nameOf(config);
    }

    static String nameOf(AgentConfig config) {
        AgentConfig.Enrolled enrolled = config.enrolled();
        return JsonArray.of(
                        enrolled == null
                                ? String.join(
                                        ",", new TreeSet<>(config.cluster().join()))
                                : Long.toHexString(enrolled.identity().roster().getCluster()),
                        Objects.requireNonNullElse(config.agentUser(), ""),
                        user(config.auth().reader()))
                .encode();
    }

    private static String user(AgentConfig.@Nullable Credentials credentials) {
        return credentials == null ? "" : credentials.user();
    }

    @Override
    public JsonObject access() {
        return gate.ownAccess();
    }

    @Override
    public void assumeAccess(JsonObject saved) {
        gate.assumeOwnAccess(saved);
    }

    @Override
    public Future<?> reachAnyMember() {
        return anyMember.get();
    }

    @Override
    public boolean isRefusal(@Nullable Throwable error) {
        return error != null && refusals.test(error);
    }
}

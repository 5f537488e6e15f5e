package dev.rollcall.agent.http.consul;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Properties of this agent and its cluster.
 *
 * @param name name of the agent
 * @param datacenter name of the datacenter, which includes all agents of the cluster
 * @param server returns whether the agent is a member that holds the store
 * @param address returns an address of this agent
 * @param members returns the members in the format of {@code /v1/members}
 */
public record AgentInfo(
        String name,
        String datacenter,
        BooleanSupplier server,
        Supplier<String> address,
        Supplier<Future<JsonArray>> members) {}

package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.storage.api.KeyValue;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Consul session. Its record is attached to its lease, so that the session exists exactly as long as the
 * record.
 *
 * @param id UUID
 * @param lease id of its lease; 0 before the record is stored
 * @param createIndex revision at which the record was stored
 * @param definition its properties, as Consul returns them
 * @param lockDelayLease id of the lease that ends a lock-delay later; 0 if the session has none
 */
public record Session(String id, long lease, long createIndex, JsonObject definition, long lockDelayLease) {
    private static final String LOCK_DELAY_LEASE = "LockDelayLease";

    /** Names the agent that renews a session without a TTL, if that is not the agent of its node. */
    static final String KEEPER = "Agent";

    /** Decodes a record; returns null for a record that no agent has written. */
    public static @Nullable Session decode(KeyValue record) {
        try {
            if (!(Json.decodeValue(Buffer.buffer(record.getValue().toByteArray())) instanceof JsonObject json)) {
                return null;
            }
            long delayLease = json.remove(LOCK_DELAY_LEASE) instanceof String hex ? Long.parseUnsignedLong(hex, 16) : 0;
            String id = StoreKeys.strip(StoreKeys.SESSIONS, record.getKey()).toStringUtf8();
            return new Session(id, record.getLease(), record.getCreateRevision(), json, delayLease);
        } catch (DecodeException | NumberFormatException malformed) {
            return null;
        }
    }

    static Stream<Session> decodeAll(List<KeyValue> records) {
        return records.stream().map(Session::decode).filter(Objects::nonNull);
    }

    /** Encodes the record. Leases are hexadecimal, as in etcdctl. */
    ByteString encode() {
        JsonObject json = definition.copy();
        if (lockDelayLease != 0) {
            json.put(LOCK_DELAY_LEASE, Long.toHexString(lockDelayLease));
        }
        return ByteString.copyFromUtf8(json.encode());
    }

    /** Returns the session as in Consul's responses. */
    public JsonObject toJson() {
        JsonObject json = definition.copy();
        json.remove(KEEPER);
        return json.put("CreateIndex", createIndex).put("ModifyIndex", createIndex);
    }

    String node() {
        return definition.getValue("Node") instanceof String name ? name : "";
    }

    boolean isOf(String nodeName) {
        return node().equalsIgnoreCase(nodeName);
    }

    /** Whether this agent renews the session, if it {@link #isBoundToAgent}. */
    boolean isKeptBy(String agent) {
        return definition.getValue(KEEPER) instanceof String keeper ? keeper.equalsIgnoreCase(agent) : isOf(agent);
    }

    boolean hasAgentCheck() {
        return checks().anyMatch(NodeState.AGENT_CHECK::equalsIgnoreCase);
    }

    /** Whether the end of the session deletes the keys that it has locked, instead of unlocking them. */
    boolean deletesKeys() {
        return "delete".equals(definition.getValue("Behavior"));
    }

    /** Whether the session lives as long as the agent that created it: it has a health check and no TTL. */
    boolean isBoundToAgent() {
        return "".equals(definition.getValue("TTL", "")) && checks().findAny().isPresent();
    }

    /** Returns the ids of the checks of services and of the node whose failure ends the session. */
    List<String> serviceChecks() {
        return checks().filter(id -> !id.equalsIgnoreCase(NodeState.AGENT_CHECK))
                .toList();
    }

    /**
     * As in Consul, it does not matter which of the three lists has a check. Stored form: a session of 0.1.0 may have the check of a
     * service in {@code NodeChecks}.
     */
    private Stream<String> checks() {
        return Stream.of("NodeChecks", "Checks", "ServiceChecks")
                .flatMap(field -> definition.getValue(field) instanceof JsonArray list ? list.stream() : Stream.empty())
                .map(Session::checkId)
                .filter(id -> !id.isEmpty());
    }

    /** Returns the id of an element of a list of checks, which is a text or an object; empty if it has none. */
    static String checkId(@Nullable Object check) {
        if (check instanceof JsonObject object) {
            for (String field : object.fieldNames()) {
                if (field.equalsIgnoreCase("ID") && object.getValue(field) instanceof String id) {
                    return id;
                }
            }
        }
        return check instanceof String id ? id : "";
    }

    /** Clients that cannot send 0 send 1 ms, which a request takes anyway. A lease would extend it to a second. */
    long lockDelayNanos() {
        long nanos = definition.getValue("LockDelay") instanceof Number delay ? delay.longValue() : 0;
        return nanos > TimeUnit.MILLISECONDS.toNanos(1) ? nanos : 0;
    }
}

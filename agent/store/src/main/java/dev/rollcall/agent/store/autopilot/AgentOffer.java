package dev.rollcall.agent.store.autopilot;

import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An agent with {@code --role auto}, which holds a copy of the store if the leader adds it to the cluster. The agent
 * writes it to a key under {@link #PREFIX} with a lease, so that only running agents are considered.
 *
 * @param name member name of the agent
 * @param peerUrls URLs at which the other members would reach it
 * @param zone failure domain; empty if unknown
 * @param member id of its member; 0 while it has no store
 */
public record AgentOffer(String name, List<String> peerUrls, String zone, long member) {
    /**
     * Prefix of the keys. Users need a permission of their own for it, because a new member receives a copy of the store. That
     * for services, on {@code rollcall/}, is not enough.
     */
    public static final String PREFIX = "rollcall-voters/";

    /** TTL of the lease. An offer outlasts a killed agent for this time. */
    public static final int TTL_S = 10;

    public AgentOffer {
        peerUrls = List.copyOf(peerUrls);
    }

    /** The key of this agent. Two agents with the same name have different keys, so that the leader sees both. */
    public String key(long lease) {
        return PREFIX + name + "/" + Long.toHexString(lease);
    }

    /** The value of the key, as JSON. */
    public String encode() {
        return new JsonObject()
                .put("name", name)
                .put("peerUrls", new JsonArray(peerUrls))
                .put("zone", zone)
                .put("member", Long.toHexString(member))
                .encode();
    }

    /**
     * Reads what {@link #encode} wrote; null if it is invalid. Any client can write the key, and an invalid URL in the member
     * list would stop every member.
     */
    static @Nullable AgentOffer decode(String json) {
        try {
            JsonObject offer = new JsonObject(json);
            String name = text(offer, "name");
            JsonArray given = offer.getValue("peerUrls") instanceof JsonArray array ? array : new JsonArray();
            List<String> urls =
                    HttpUrl.ofPeer(given.stream().map(String::valueOf).toList());
            long member = Long.parseUnsignedLong(text(offer, "member"), 16);
            return name.isEmpty() || urls.isEmpty() ? null : new AgentOffer(name, urls, text(offer, "zone"), member);
        } catch (DecodeException | ClassCastException | NumberFormatException e) {
            return null;
        }
    }

    /** Returns the text of a field; empty if there is none. */
    private static String text(JsonObject offer, String field) {
        return offer.getValue(field) instanceof String text ? text : "";
    }
}

package dev.rollcall.registry.core.agents;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.registry.core.agents.Nodes.Server;
import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps the member list for a few seconds, because each read asks all members for their status. Thread-safe. */
public final class ServerList {
    static final long REFRESH_MS = 5_000;

    /** A list up to this age is used while the next one is read, which takes seconds if a member is down. */
    private static final long USABLE_MS = 30_000;

    private final Supplier<Future<JsonArray>> members;
    private final LongSupplier nanoTime;
    private Future<List<Server>> reading = Future.succeededFuture();
    private @Nullable List<Server> known;
    private long knownNanos;

    /** @param members returns the members as {@code /v1/members} does; none if they are no agents */
    public ServerList(Supplier<Future<JsonArray>> members, LongSupplier nanoTime) {
        this.members = members;
        this.nanoTime = nanoTime;
    }

    /** Returns the members by name; the last known ones if they cannot be read. May complete on any thread. Never fails. */
    synchronized Future<List<Server>> get() {
        List<Server> last = known;
        long ageMs = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - knownNanos);
        if (last == null || ageMs > USABLE_MS) {
            return refresh();
        }
        if (ageMs >= REFRESH_MS) {
            var unused = refresh();
        }
        return Future.succeededFuture(last);
    }

    /** Reads the members again, unless that is being done. */
    synchronized Future<List<Server>> refresh() {
        if (reading.isComplete()) {
            reading = members.get().map(ServerList::parse).otherwiseEmpty().map(this::keep);
        }
        return reading;
    }

    private synchronized List<Server> keep(@Nullable List<Server> read) {
        known = read != null ? read : known != null ? known : List.of();
        knownNanos = nanoTime.getAsLong();
        return known;
    }

    private static List<Server> parse(JsonArray rows) {
        List<Server> servers = new ArrayList<>();
        for (int at = 0; at < rows.size(); at++) {
            JsonObject row = rows.getJsonObject(at);
            JsonArray urls = row.getJsonArray("peerUrls");
            if (!urls.isEmpty()) {
                Authority peer = authority(urls.getString(0));
                String address = peer.host().equals("localhost") ? "127.0.0.1" : peer.host();
                boolean responds = row.getValue("term") != null;
                servers.add(new Server(row.getString("name"), address, Math.max(0, peer.port()), responds));
            }
        }
        servers.removeIf(server -> !isValid(server));
        servers.sort(Comparator.comparing(Server::name));
        return List.copyOf(servers);
    }

    /** A member has no name before its first start, and any text as its peer URL. */
    private static boolean isValid(Server server) {
        try {
            return server.instance().isEndpoint();
        } catch (InvalidServiceException invalid) {
            return false;
        }
    }

    private static Authority authority(String url) {
        try {
            return Authority.parse(url.replaceAll("^[a-z]+://|/$", ""));
        } catch (IllegalArgumentException noTcpUrl) {
            return Authority.parse("localhost:2380");
        }
    }
}

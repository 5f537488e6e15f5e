package dev.rollcall.agent.cli.run;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Asks a new agent whether the store accepts its services. */
final class FirstRegistration {
    private static final long POLL_MS = 50;
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** An outage of the store delays the command by this time. */
    private static final long STORE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int MAX_BYTES = 1 << 20;

    private FirstRegistration() {}

    /** Returns why the store refuses a service; null if it accepts all, does not respond, or the agent does not tell. */
    static @Nullable String awaitRefusal(Path socket, BooleanSupplier wanted) throws InterruptedException {
        long deadline = System.nanoTime() + START_NANOS;
        boolean started = false;
        while (wanted.getAsBoolean() && System.nanoTime() - deadline < 0) {
            List<JsonObject> services = services(socket);
            if (services != null) {
                for (JsonObject service : services) {
                    if (service.getString("refusal") != null) {
                        return service.getString("refusal");
                    }
                }
                if (services.stream().allMatch(service -> "registered".equals(service.getString("state")))) {
                    return null;
                }
                if (!started) {
                    started = true;
                    deadline = System.nanoTime() + STORE_NANOS;
                }
            }
            Thread.sleep(POLL_MS);
        }
        return null;
    }

    /** Returns null while the agent starts, and no services if it does not show them. */
    private static @Nullable List<JsonObject> services(Path socket) {
        try (SocketChannel agent = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            // A blocking channel has no timeout.
            CompletableFuture.delayedExecutor(STORE_NANOS, TimeUnit.NANOSECONDS).execute(() -> close(agent));
            agent.write(StandardCharsets.US_ASCII.encode("GET /v1/agent HTTP/1.0\r\nHost: localhost\r\n\r\n"));
            String[] response = new String(Channels.newInputStream(agent).readNBytes(MAX_BYTES), StandardCharsets.UTF_8)
                    .split("\r\n\r\n", 2);
            if (response.length < 2 || response[0].startsWith("HTTP/1.0 503")) {
                return null;
            }
            return new JsonObject(response[1])
                    .getJsonArray("services", new JsonArray()).stream()
                            .map(JsonObject.class::cast)
                            .toList();
        } catch (IOException e) {
            return null;
        } catch (DecodeException e) {
            return List.of();
        }
    }

    private static void close(SocketChannel agent) {
        try {
            agent.close();
        } catch (IOException e) {
            // Its read has failed too.
        }
    }
}

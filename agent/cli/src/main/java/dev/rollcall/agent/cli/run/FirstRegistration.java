package dev.rollcall.agent.cli.run;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.registry.model.JsonReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
            List<JsonReader> services = services(socket);
            if (services != null) {
                for (JsonReader service : services) {
                    if (service.has("refusal")) {
                        return service.text("refusal");
                    }
                }
                if (services.stream().allMatch(service -> "registered".equals(service.text("state")))) {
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
    private static @Nullable List<JsonReader> services(Path socket) {
        try {
            HttpResult response = HttpCall.get(socket, "/v1/agent", Duration.ofNanos(STORE_NANOS), MAX_BYTES);
            return response.status() == 503 ? null : response.json().children("services");
        } catch (IOException e) {
            return null;
        }
    }
}

package dev.rollcall.registry.core.register.heartbeat;

import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The process behind a heartbeat or a registration.
 *
 * @param intervalMs returns how often the process of an instance has promised to send heartbeats
 * @param connection completes when the connection of the request closes, and is the same object for all its requests. Null if another
 *     server has passed the request on
 */
public record Sender(
        ToLongFunction<ServiceInstance> intervalMs,
        @Nullable Future<?> connection) {}

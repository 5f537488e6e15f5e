package dev.rollcall.agent.adapters.dns;

import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What the listeners show. Their clients cannot send credentials.
 *
 * @param readable tests the name of a service; null for all services
 * @param showsMetadata whether a client gets TXT records, by whether it is on this host
 */
public record DnsAccess(@Nullable Function<String, Future<Boolean>> readable, Predicate<Boolean> showsMetadata) {
    public static final DnsAccess OPEN = new DnsAccess(null, local -> true);
}

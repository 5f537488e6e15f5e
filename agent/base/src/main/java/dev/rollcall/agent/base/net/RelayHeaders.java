package dev.rollcall.agent.base.net;

import java.util.List;
import java.util.function.Predicate;

/** The headers of proxies and of health checks, which connect from this host for another caller. */
public final class RelayHeaders {
    /** Envoy sends only {@code x-forwarded-proto} unless it is configured otherwise. */
    private static final List<String> NAMES = List.of(
            "forwarded",
            "via",
            "x-forwarded-for",
            "x-forwarded-host",
            "x-forwarded-proto",
            "x-real-ip",
            "x-rollcall-check");

    private RelayHeaders() {}

    /**
     * Whether a request was sent for another caller.
     *
     * @param hasHeader gets names in lower case
     */
    public static boolean isRelayed(Predicate<String> hasHeader) {
        return NAMES.stream().anyMatch(hasHeader);
    }
}

package dev.rollcall.agent.transport.net;

import io.netty.util.AsciiString;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The headers of proxies and of health checks, which connect from this host for another caller. */
public final class RelayHeaders {
    /** Envoy sends only {@code x-forwarded-proto} unless it is configured otherwise. */
    private static final List<AsciiString> NAMES = Stream.of(
                    "forwarded",
                    "via",
                    "x-forwarded-for",
                    "x-forwarded-host",
                    "x-forwarded-proto",
                    "x-real-ip",
                    "x-rollcall-check")
            .map(AsciiString::cached)
            .toList();

    private RelayHeaders() {}

    /**
     * Whether a request was sent for another caller.
     *
     * @param hasHeader gets names in lower case
     */
    public static boolean isRelayed(Predicate<CharSequence> hasHeader) {
        for (int i = 0; i < NAMES.size(); i++) {
            if (hasHeader.test(NAMES.get(i))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns which headers a call has, without the {@code x-forwarded-for} that Envoy adds to its own calls: a single address of
     * this host. A proxy would have added the address of its client.
     *
     * @param headers returns the values of a name in lower case
     */
    public static Predicate<CharSequence> withoutEnvoysOwn(Function<CharSequence, List<CharSequence>> headers) {
        return name -> {
            List<CharSequence> values = headers.apply(name);
            boolean own = "x-forwarded-for".contentEquals(name)
                    && values.size() == 1
                    && !headers.apply("x-envoy-internal").isEmpty()
                    && HostAddress.isAssigned(values.get(0).toString());
            return !values.isEmpty() && !own;
        };
    }
}

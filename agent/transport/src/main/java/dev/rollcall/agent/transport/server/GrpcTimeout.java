package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads the {@code grpc-timeout} header: at most 8 digits and a unit. Source: gRPC over HTTP/2, "Requests". */
public final class GrpcTimeout {
    static final GrpcStatus EXCEEDED = new GrpcStatus(GrpcStatus.DEADLINE_EXCEEDED, "context deadline exceeded");

    private static final int DIGITS_MAX = 8;
    private static final long MALFORMED = -1;

    private GrpcTimeout() {}

    /** Milliseconds, at least 1; 0 if the client sets no timeout, -1 if the header is malformed or the timeout is 0. */
    public static long parseMs(@Nullable CharSequence value) {
        if (value == null) {
            return 0;
        }
        int digits = value.length() - 1;
        TimeUnit unit = digits < 1 || digits > DIGITS_MAX ? null : unit(value.charAt(digits));
        long number = 0;
        for (int i = 0; i < digits; i++) {
            int digit = value.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return MALFORMED;
            }
            number = number * 10 + digit;
        }
        return unit == null || number == 0 ? MALFORMED : Math.max(1, unit.toMillis(number));
    }

    /** The status of a call whose timeout is {@link #parseMs} -1. */
    static GrpcStatus refusal(CharSequence value) {
        boolean over = value.length() > 1
                && unit(value.charAt(value.length() - 1)) != null
                && value.chars().limit(value.length() - 1L).allMatch(c -> c == '0');
        return over ? EXCEEDED : new GrpcStatus(GrpcStatus.INTERNAL, "malformed grpc-timeout: \"" + value + "\"");
    }

    private static @Nullable TimeUnit unit(char letter) {
        return switch (letter) {
            case 'H' -> TimeUnit.HOURS;
            case 'M' -> TimeUnit.MINUTES;
            case 'S' -> TimeUnit.SECONDS;
            case 'm' -> TimeUnit.MILLISECONDS;
            case 'u' -> TimeUnit.MICROSECONDS;
            case 'n' -> TimeUnit.NANOSECONDS;
            default -> null;
        };
    }
}

package dev.rollcall.spring;

import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** What an exception of an HTTP client says about the instance. */
enum CallFailure {
    NO_CONNECTION,
    CONNECT_TIMEOUT,
    CONNECTION_LOST,
    /** The application has limited the time of a response. A retry would multiply that time. */
    RESPONSE_TIMEOUT,
    /** The exception is not about the instance. */
    OTHER;

    private static final int MAX_CAUSES = 10;

    static CallFailure of(Throwable thrown) {
        List<Throwable> causes = causes(thrown);
        if (causes.stream().anyMatch(CallFailure::isConnectTimeout)) {
            return CONNECT_TIMEOUT;
        }
        if (causes.stream().anyMatch(CallFailure::isOtherConnectFailure)) {
            return NO_CONNECTION;
        }
        // Each HTTP client has classes of its own for timeouts, and the starter depends on none of them.
        if (causes.stream().anyMatch(cause -> cause.getClass().getName().endsWith("TimeoutException"))) {
            return RESPONSE_TIMEOUT;
        }
        boolean cancelled = causes.stream().anyMatch(InterruptedException.class::isInstance);
        return !cancelled && causes.stream().anyMatch(IOException.class::isInstance) ? CONNECTION_LOST : OTHER;
    }

    /** Whether Reactor Netty has lost the connection. It never repeats a sent request by itself, as most other clients do. */
    static boolean isOfReactorNetty(Throwable thrown) {
        return causes(thrown).stream()
                .anyMatch(cause -> cause.getClass().getName().startsWith("reactor.netty."));
    }

    boolean isOfConnect() {
        return this == NO_CONNECTION || this == CONNECT_TIMEOUT;
    }

    boolean allowsRetry() {
        return isOfConnect() || this == CONNECTION_LOST;
    }

    private static List<Throwable> causes(Throwable thrown) {
        return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .toList();
    }

    private static boolean isConnectTimeout(Throwable cause) {
        return cause.getClass().getName().endsWith("ConnectTimeoutException")
                // The JDK's sockets have no class for this.
                || (cause instanceof SocketTimeoutException
                        && "connect timed out".equalsIgnoreCase(cause.getMessage()));
    }

    private static boolean isOtherConnectFailure(Throwable cause) {
        return cause instanceof ConnectException
                || cause instanceof NoRouteToHostException
                || cause instanceof UnknownHostException
                || (cause instanceof SocketException
                        && String.valueOf(cause.getMessage()).contains("Network is unreachable"));
    }
}

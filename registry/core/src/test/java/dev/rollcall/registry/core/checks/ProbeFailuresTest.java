package dev.rollcall.registry.core.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import io.netty.channel.ChannelException;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Uses exceptions as thrown by the JDK and Netty's native transport. */
class ProbeFailuresTest {
    @ParameterizedTest
    @MethodSource
    void localFailuresAreInconclusive(Throwable failure) {
        CheckResult result = ProbeFailures.result(1_000, failure);
        assertEquals(Outcome.INCONCLUSIVE, result.outcome(), result.output());
    }

    static Stream<Throwable> localFailuresAreInconclusive() {
        return Stream.of(
                new ChannelException(
                        "Unable to create Channel from class EpollSocketChannel",
                        new ChannelException(new IOException("newSocketStream(..) failed: Too many open files"))),
                new ChannelException("Failed to open a socket.", new SocketException("Too many open files")),
                new ChannelException(new IOException("newSocketStream(..) failed: Too many open files in system")),
                new ConnectException("connect(..) failed: Cannot assign requested address: /127.0.0.1:80"),
                new BindException("Cannot assign requested address"),
                new ConnectException("connect(..) failed: Cannot allocate memory"),
                new IOException("writev(..) failed: No buffer space available"),
                new ConnectException("connect(..) failed: Operation not permitted"),
                new OutOfMemoryError("unable to create native thread"),
                new IllegalStateException(new OutOfMemoryError("Cannot reserve 4194304 bytes of direct buffer memory")),
                new RejectedExecutionException("event executor terminated"),
                new LocalFailureException("the agent was stalled for 5000 ms")
                        .initCause(new IOException("Connection reset by peer")));
    }

    @ParameterizedTest
    @MethodSource
    void serviceFailuresCount(Throwable failure, Outcome expected) {
        assertEquals(expected, ProbeFailures.result(1_000, failure).outcome());
    }

    static Stream<Arguments> serviceFailuresCount() {
        return Stream.of(
                Arguments.of(
                        new ConnectException("finishConnect(..) failed: Connection refused: /127.0.0.1:80"),
                        Outcome.REFUSED),
                Arguments.of(new ConnectException("finishConnect(..) failed: Connection timed out"), Outcome.SILENT),
                Arguments.of(new TimeoutException(), Outcome.SILENT),
                Arguments.of(new NoRouteToHostException(), Outcome.FAIL),
                Arguments.of(new IOException("recvAddress(..) failed: Connection reset by peer"), Outcome.DROPPED));
    }
}

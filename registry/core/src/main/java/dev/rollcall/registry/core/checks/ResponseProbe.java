package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetSocket;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Asks the process behind a port for any response, which a kernel cannot give. What it sends is fixed, because the address comes from a
 * record. The result is a warning if the response is of another protocol.
 */
record ResponseProbe(
        EventLoop loop, CheckConnections connections, HostPort address, PortProtocol protocol, long connectMs)
        implements Probe {
    /** A process that is only busy gets more time than its kernel. */
    static final long RESPONSE_MS = 3_000;

    /** In this time, a proxy has tried its process. */
    static final long LISTEN_MS = 200;

    /** It names no resource, and most servers answer it without their application. */
    private static final String REQUEST = """
            OPTIONS * HTTP/1.1\r
            Host: localhost\r
            User-Agent: Rollcall-Probe\r
            X-Rollcall-Check: 1\r
            Connection: close\r
            \r
            """;

    /** A status line, a frame of HTTP/2 with the type SETTINGS or GOAWAY, or an alert of TLS. */
    private static final Pattern OF_HTTP =
            Pattern.compile("(?s)H(T(TP?)?)?|HTTP/.*|\\x00..[\\x04\\x07].*|\\x15\\x03.*");

    /** Enough to tell the protocol of a response. */
    static final int START_BYTES = 8;

    private static final CheckResult RESPONDS = new CheckResult(Outcome.PASS, "responds");
    private static final CheckResult FOREIGN = new CheckResult(Outcome.WARN, "responds in another protocol");

    @Override
    public Future<CheckResult> run() {
        return connections
                .resolve(address.host(), address.port(), null, connectMs)
                .compose(target -> {
                    Promise<Void> connected = Promise.promise();
                    Future<CheckResult> response = connections
                            .unverified(target, RESPONSE_MS, socket -> {
                                connected.tryComplete();
                                return protocol == PortProtocol.TLS ? shakeHands(socket) : listen(socket);
                            })
                            .onFailure(connected::tryFail);
                    return StallAwareTimeout.of(loop, connectMs, connected.future())
                            .compose(open -> response);
                });
    }

    private Future<CheckResult> listen(NetSocket socket) {
        Promise<CheckResult> response = Promise.promise();
        socket.exceptionHandler(response::tryFail);
        socket.closeHandler(closed -> response.tryFail(new ClosedChannelException()));
        socket.handler(bytes ->
                response.tryComplete(resultOf(bytes.getBytes(0, Math.min(bytes.length(), START_BYTES)))));
        if (protocol == PortProtocol.HTTP) {
            socket.write(REQUEST);
        } else {
            loop.after(LISTEN_MS, () -> response.tryComplete(RESPONDS));
        }
        return response.future();
    }

    /** Returns the result for the first bytes from a server. */
    static CheckResult resultOf(byte[] start) {
        return OF_HTTP.matcher(new String(start, StandardCharsets.ISO_8859_1)).matches() ? RESPONDS : FOREIGN;
    }

    private static Future<CheckResult> shakeHands(NetSocket socket) {
        return socket.upgradeToSsl(new ClientSSLOptions().setTrustAll(true).setHostnameVerificationAlgorithm(""))
                .map(RESPONDS)
                .recover(failure -> ProbeFailures.isDropped(failure)
                        ? Future.failedFuture(failure)
                        : Future.succeededFuture(FOREIGN));
    }
}

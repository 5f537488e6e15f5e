package dev.rollcall.registry.resolver;

import dev.rollcall.client.wire.PemFiles;
import dev.rollcall.common.text.TextFile;
import dev.rollcall.net.Authority;
import dev.rollcall.net.Backoff;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP/2 connection to an agent, shared by all event streams. After a failure it connects to the next agent, with
 * exponential backoff and jitter. It stays with an agent that works.
 *
 * <p>Confined to the resolver's context.
 */
final class AgentConnection {

    private static final Logger LOG = LoggerFactory.getLogger(AgentConnection.class);

    private static final int CONNECT_TIMEOUT_MS = 2_000;
    private static final long FIRST_BACKOFF_MS = 100;

    private final Vertx vertx;
    private final RollcallOptions options;
    private final Consumer<HttpClientConnection> onConnected;
    private final Runnable onDisconnected;
    private final HttpClientAgent client;

    private @Nullable HttpClientConnection connection;
    private int agentIndex;
    private final Backoff backoff;
    private int failures;
    private boolean closed;

    /**
     * @param onConnected runs when a connection is open and accepts streams
     * @param onDisconnected runs when the connection and all its streams are closed
     */
    AgentConnection(
            Vertx vertx, RollcallOptions options, Consumer<HttpClientConnection> onConnected, Runnable onDisconnected) {
        this.vertx = vertx;
        this.options = options;
        long maxBackoffMs = Math.max(2, options.maxBackoff().toMillis());
        this.backoff = new Backoff(Math.min(FIRST_BACKOFF_MS, maxBackoffMs), maxBackoffMs, new Random());
        this.onConnected = onConnected;
        this.onDisconnected = onDisconnected;
        this.client = vertx.createHttpClient(new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(false)
                .setConnectTimeout(CONNECT_TIMEOUT_MS));
    }

    /** Connects to the current agent. */
    void connect() {
        if (closed) {
            return;
        }
        int attemptedIndex = agentIndex;
        // A suspended process still accepts connections but never responds.
        long deadline = vertx.setTimer(CONNECT_TIMEOUT_MS, timer -> tryNext(attemptedIndex, "does not respond"));
        open(agent())
                .onComplete(done -> vertx.cancelTimer(deadline))
                .onSuccess(opened -> connected(attemptedIndex, opened))
                .onFailure(failure -> tryNext(attemptedIndex, "cannot connect: " + reason(failure)));
    }

    /** Opens a connection with the TLS settings of the options. */
    private Future<HttpClientConnection> open(Authority agent) {
        HttpConnectOptions to = new HttpConnectOptions().setHost(agent.host()).setPort(agent.port());
        PemFiles files = options.tls();
        return files != null
                ? readTls(files.ca(), files.certificate(), files.key())
                        .compose(tls -> open(to.setSsl(true).setSslOptions(tls)))
                : open(to);
    }

    private Future<HttpClientConnection> open(HttpConnectOptions to) {
        try {
            return client.connect(to);
        } catch (IllegalStateException clientClosed) {
            // The verticle or the Vertx instance that owns the client is closed.
            closed = true;
            return Future.failedFuture(clientClosed);
        }
    }

    /** Returns the open connection; null if there is none. */
    @Nullable
    HttpClientConnection connection() {
        return connection;
    }

    /** Resets the backoff after the agent has sent an endpoint list. */
    void resetBackoff() {
        if (failures > 0) {
            LOG.info("receiving endpoint lists from agent {} again", agent());
        }
        failures = 0;
        backoff.reset();
    }

    /** Closes the connection if it is still the current one, and connects to the next agent. */
    void disconnect(HttpClientConnection broken, String reason) {
        if (connection != broken) {
            return;
        }
        connection = null;
        broken.close();
        onDisconnected.run();
        tryNext(agentIndex, reason);
    }

    /** Closes the connection for good. */
    Future<Void> close() {
        closed = true;
        connection = null;
        return client.close();
    }

    private void connected(int attemptedIndex, HttpClientConnection opened) {
        if (closed || attemptedIndex != agentIndex) {
            opened.close();
            return;
        }
        connection = opened;
        opened.closeHandler(v -> disconnect(opened, "connection closed"));
        opened.goAwayHandler(v -> disconnect(opened, "the agent sent GOAWAY"));
        LOG.debug("connected to agent {}", agent());
        onConnected.accept(opened);
    }

    private void tryNext(int attemptedIndex, String reason) {
        if (closed || attemptedIndex != agentIndex) {
            return;
        }
        // One warning per outage; further attempts are logged at debug level.
        if (failures == 0) {
            LOG.warn("agent {}: {}; keeping the last endpoint lists, trying the next agent", agent(), reason);
        } else {
            LOG.debug("agent {}: {}", agent(), reason);
        }
        failures++;
        agentIndex++;
        vertx.setTimer(backoff.nextDelayMs(), timer -> connect());
    }

    /** Returns the position of the current agent in the options. */
    int position() {
        return Math.floorMod(agentIndex, options.agentAddresses().size());
    }

    private Authority agent() {
        return options.agentAddresses().get(position());
    }

    /** Reads the certificates for each new connection, so that replaced files need no restart. */
    private Future<ClientSSLOptions> readTls(@Nullable Path ca, @Nullable Path certificate, @Nullable Path key) {
        ClientSSLOptions tls =
                new ClientSSLOptions().setHostnameVerificationAlgorithm("HTTPS").setUseAlpn(true);
        Future<ClientSSLOptions> trusting = ca == null
                ? Future.succeededFuture(tls)
                : readPem(ca).map(pem -> tls.setTrustOptions(new PemTrustOptions().addCertValue(pem)));
        return certificate == null || key == null
                ? trusting
                : trusting.compose(v -> Future.all(readPem(certificate), readPem(key)))
                        .map(files -> tls.setKeyCertOptions(new PemKeyCertOptions()
                                .addCertValue(files.resultAt(0))
                                .addKeyValue(files.resultAt(1))));
    }

    /** The message of the first cause, which says for example why a certificate was refused. */
    private static String reason(Throwable failure) {
        return failure.getCause() == null ? String.valueOf(failure.getMessage()) : reason(failure.getCause());
    }

    private Future<Buffer> readPem(Path file) {
        return vertx.fileSystem().readFile(file.toString()).compose(content -> {
            try {
                return Future.succeededFuture(Buffer.buffer(TextFile.pem(content.getBytes())));
            } catch (IOException incomplete) {
                return Future.failedFuture(file + ": " + incomplete.getMessage());
            }
        });
    }
}

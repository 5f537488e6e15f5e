package dev.rollcall.registry.resolver;

import dev.rollcall.client.FollowedList;
import dev.rollcall.client.wire.EventStream;
import dev.rollcall.common.text.EventStreamParser;
import dev.rollcall.common.text.Labels;
import dev.rollcall.common.text.PlainText;
import dev.rollcall.common.text.TargetText;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event stream with the endpoint lists of one service. It is reopened after errors, on the same connection or on the
 * next one.
 *
 * <p>Confined to the resolver's context.
 */
final class ServiceStream {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceStream.class);

    private static final String EVENT_STREAM = "text/event-stream";

    private final String service;
    private final RollcallResolver resolver;
    private final FollowedList list;

    private @Nullable HttpClientRequest request;
    /** The last connection whose agent knows no targets. */
    private @Nullable HttpClientConnection labelsOnly;

    private boolean closed;
    private boolean isOpen;
    private boolean hasList;
    private long openedNanos;
    private long lastByteNanos;
    /** Number of streams opened so far. Events of earlier streams are ignored. */
    private int streamNumber;

    ServiceStream(String service, RollcallResolver resolver, FollowedList list) {
        this.service = service;
        this.resolver = resolver;
        this.list = list;
    }

    /** Opens the stream on a connection if it is not open. */
    void open(HttpClientConnection connection) {
        if (closed || isOpen) {
            return;
        }
        isOpen = true;
        int number = ++streamNumber;
        openedNanos = System.nanoTime();
        lastByteNanos = openedNanos;
        hasList = false;
        if (connection.activeStreams() >= connection.maxActiveStreams()) {
            reopenLater(connection, "the agent allows only " + connection.maxActiveStreams() + " streams");
            return;
        }
        RequestOptions get = new RequestOptions()
                .setMethod(HttpMethod.GET)
                .setURI(EventStream.path(connection == labelsOnly ? Labels.of(service) : service))
                .putHeader(HttpHeaders.ACCEPT, EVENT_STREAM);
        connection
                .request(resolver.options.authorize(get))
                .compose(opened -> {
                    if (number != streamNumber) {
                        opened.reset();
                        return Future.failedFuture("superseded");
                    }
                    request = opened;
                    return opened.send();
                })
                .onSuccess(response -> handleResponse(number, connection, response))
                .onFailure(failure -> streamEnded(number, connection, "request failed: " + failure.getMessage()));
    }

    /** Called when the connection is closed, and the stream with it. */
    void disconnected() {
        streamNumber++;
        isOpen = false;
        request = null;
        list.disconnected();
    }

    /**
     * Whether the stream has exceeded a timeout: no data within {@code silenceTimeout}, or no first list within {@code
     * firstListTimeout}.
     */
    boolean isSilent(long nowNanos) {
        long maxSilenceNanos = resolver.options.silenceTimeout().toNanos();
        long maxWaitNanos = resolver.options.firstListTimeout().toNanos();
        return isOpen
                && (nowNanos - lastByteNanos > maxSilenceNanos || (!hasList && nowNanos - openedNanos > maxWaitNanos));
    }

    /** Closes the stream for good. */
    void close() {
        closed = true;
        endStream();
    }

    private void handleResponse(int number, HttpClientConnection connection, HttpClientResponse response) {
        // Set before any return, because Vert.x logs an error for a failed response without a handler.
        response.exceptionHandler(failure -> streamEnded(number, connection, "stream failed: " + failure.getMessage()));
        if (number != streamNumber) {
            return;
        }
        String type = response.getHeader(HttpHeaders.CONTENT_TYPE);
        int status = response.statusCode();
        if (status >= 500) {
            resolver.link.disconnect(connection, "status " + status);
        } else if (status == 401 || status == 403) {
            String advice = "set a token that may read the service with RollcallOptions.withToken";
            reopenLater(connection, "status " + status + ": " + advice);
        } else if (status == 400 || status == 404) {
            response.body().onSuccess(body -> refused(number, connection, "status " + status + ": " + body));
        } else if (status != 200 || type == null || !type.startsWith(EVENT_STREAM)) {
            reopenLater(connection, "status " + status + ", content type " + type);
        } else {
            readEvents(number, connection, response);
        }
    }

    private void readEvents(int number, HttpClientConnection connection, HttpClientResponse response) {
        EventStreamParser parser = new EventStreamParser(EventStream.MAX_EVENT_BYTES, this::handleEvent);
        response.handler(chunk -> {
            if (number != streamNumber) {
                return;
            }
            lastByteNanos = System.nanoTime();
            try {
                parser.feed(chunk.getBytes());
            } catch (RuntimeException broken) {
                reopenLater(connection, "invalid endpoint list: " + broken.getMessage());
            }
        });
        response.endHandler(v -> streamEnded(number, connection, "stream ended"));
    }

    private void refused(int number, HttpClientConnection connection, String problem) {
        if (number != streamNumber) {
            return;
        }
        if (connection != labelsOnly && TargetText.needsLabel(problem)) {
            LOG.warn("service {}: {}", service, TargetText.OLD_AGENT);
            labelsOnly = connection;
            disconnected();
            open(connection);
        } else {
            reopenLater(connection, PlainText.escape(problem));
        }
    }

    private void streamEnded(int number, HttpClientConnection connection, String reason) {
        if (number == streamNumber) {
            resolver.link.disconnect(connection, reason);
        }
    }

    /** Reopens the stream after a delay. The connection and the streams of other services are not affected. */
    private void reopenLater(HttpClientConnection connection, String reason) {
        LOG.warn("service {}: {}; reopening the event stream", service, reason);
        endStream();
        int number = streamNumber;
        long boundMs = resolver.options.maxBackoff().toMillis();
        resolver.vertx.setTimer(boundMs / 2 + ThreadLocalRandom.current().nextLong(boundMs) / 2 + 1, timer -> {
            if (number == streamNumber) {
                open(connection);
            }
        });
    }

    private void endStream() {
        HttpClientRequest open = request;
        disconnected();
        if (open != null) {
            open.reset();
        }
    }

    private void handleEvent(String event, String data) {
        if (event.equals("endpoints")) {
            list.received(data, resolver.link.position());
            hasList = true;
            resolver.link.resetBackoff();
        }
    }
}

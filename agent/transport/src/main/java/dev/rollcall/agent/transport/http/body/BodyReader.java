package dev.rollcall.agent.transport.http.body;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.ext.web.RoutingContext;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;

/**
 * Reads the body of a request. The body handler of Vert.x does not fit: it parses the body as a form if curl declares it
 * as one, which fails for most bodies.
 *
 * @param memory holds the body while it is read and processed
 * @param maxBytes limit of one body
 */
public record BodyReader(BodyMemory memory, int maxBytes) {
    /** A client that sends nothing for this time is refused if other requests wait for memory. */
    private static final long STALL_CHECK_MS = 5_000;

    private static final long TIMEOUT_MS = 30_000;

    /** Limit of queued requests with a body, the beginning of which is already in memory. */
    private static final int MAX_QUEUED = 1_000;

    /** Bodies up to this size count as part of their connection or call, and never wait behind large ones. */
    private static final int SMALL_BYTES = 1 << 10;

    private static final BodyReader NONE = new BodyReader(new BodyMemory(Long.MAX_VALUE), 16);

    /**
     * Reads the body and passes it to a task. Must be called while the request handler runs, before the body arrives. Fails
     * with a {@link RejectedException} if the body is too large or too slow.
     */
    public <T> Future<T> read(RoutingContext context, Function<byte[], Future<T>> task) {
        return read(context, declaredLength(context.request()), task);
    }

    /** Like {@link #read}, for a body that may be compressed with gzip. Such a one counts as the largest, and has the same limit. */
    public <T> Future<T> readInflated(RoutingContext context, Function<byte[], Future<T>> task) {
        return "gzip".equalsIgnoreCase(context.request().getHeader(HttpHeaders.CONTENT_ENCODING))
                ? read(context, maxBytes, body -> task.apply(inflate(body)))
                : read(context, task);
    }

    private byte[] inflate(byte[] body) {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(body))) {
            byte[] inflated = in.readNBytes(maxBytes + 1);
            if (inflated.length > maxBytes) {
                throw tooLarge(inflated.length);
            }
            return inflated;
        } catch (IOException damaged) {
            throw new RejectedException(400, "the body is not gzip, which its Content-Encoding says");
        }
    }

    private <T> Future<T> read(RoutingContext context, long length, Function<byte[], Future<T>> task) {
        HttpServerRequest request = context.request();
        if (length > maxBytes) {
            return Future.failedFuture(tooLarge(length));
        }
        if (length <= SMALL_BYTES) {
            return receive(context).compose(task);
        }
        if (memory.queued() >= MAX_QUEUED) {
            return Future.failedFuture(new RejectedException(503, "too many writes in progress: try again"));
        }
        request.pause();
        return memory.hold(length, () -> receive(context).compose(task))
                // Without a task, the body is ignored.
                .onFailure(cause -> request.resume());
    }

    /** Handles a change that takes no body: passes it on unless it has one. Some clients send {@code {}} or {@code null} for none. */
    public static void requireNone(RoutingContext context) {
        if (NONE.declaredLength(context.request()) == 0) {
            context.next();
            return;
        }
        NONE.read(context, body -> Future.succeededFuture(new String(body, StandardCharsets.UTF_8)))
                .onComplete((text, cause) -> {
                    if (cause == null && text.matches("\\s*(\\{\\s*}|null)?\\s*")) {
                        context.next();
                    } else if (cause == null || (cause instanceof RejectedException large && large.status() == 413)) {
                        context.fail(new RejectedException(400, "this route takes no body: remove it"));
                    } else {
                        context.fail(cause);
                    }
                });
    }

    private Future<byte[]> receive(RoutingContext context) {
        HttpServerRequest request = context.request();
        if (request.version() != HttpVersion.HTTP_1_0
                && "100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
            context.response().writeContinue();
        }
        return new Body().read(context.vertx(), request);
    }

    private long declaredLength(HttpServerRequest request) {
        String text = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        if (text == null
                && request.version() != HttpVersion.HTTP_2
                && !request.headers().contains(HttpHeaders.TRANSFER_ENCODING)) {
            return 0;
        }
        try {
            return text == null ? maxBytes : Math.max(0, Long.parseLong(text));
        } catch (NumberFormatException malformed) {
            throw new RejectedException(400, "invalid Content-Length");
        }
    }

    private RejectedException tooLarge(long bytes) {
        return new RejectedException(
                413, "Request body(" + bytes + " bytes) too large, max size: " + maxBytes + " bytes.");
    }

    /** A body that is arriving. Confined to the event loop of its request. */
    private final class Body {

        private final Promise<byte[]> value = Promise.promise();
        private final Buffer received = Buffer.buffer();
        private int lengthAtLastCheck;
        private long elapsedMs;

        Future<byte[]> read(Vertx vertx, HttpServerRequest request) {
            request.handler(this::receive);
            request.exceptionHandler(value::tryFail);
            request.endHandler(end -> value.tryComplete(received.getBytes()));
            request.resume();
            long timer = vertx.setPeriodic(STALL_CHECK_MS, id -> check());
            return value.future().onComplete(done -> {
                vertx.cancelTimer(timer);
                // An HTTP/1.1 connection keeps its last request, and with it these handlers, until the next one.
                request.handler(null).endHandler(null).exceptionHandler(null);
            });
        }

        private void receive(Buffer part) {
            long length = (long) received.length() + part.length();
            if (length > maxBytes) {
                value.tryFail(tooLarge(length));
            } else if (!value.future().isComplete()) {
                received.appendBuffer(part);
            }
        }

        private void check() {
            elapsedMs += STALL_CHECK_MS;
            boolean stalled = received.length() == lengthAtLastCheck && memory.queued() > 0;
            lengthAtLastCheck = received.length();
            if (stalled || elapsedMs >= TIMEOUT_MS) {
                value.tryFail(new RejectedException(408, "the request body did not arrive in time"));
            }
        }
    }
}

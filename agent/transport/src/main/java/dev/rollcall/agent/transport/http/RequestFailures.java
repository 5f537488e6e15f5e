package dev.rollcall.agent.transport.http;

import dev.rollcall.agent.transport.http.body.RejectedException;
import io.netty.handler.codec.http.multipart.HttpPostRequestDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.StreamResetException;
import io.vertx.ext.web.RoutingContext;
import java.nio.channels.ClosedChannelException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Error responses for requests that failed outside of their handler, or with an exception. */
public final class RequestFailures {
    private static final Logger LOG = LoggerFactory.getLogger(RequestFailures.class);

    private RequestFailures() {}

    /** Sends an error response. */
    @FunctionalInterface
    public interface ErrorResponse {
        void send(RoutingContext context, int status, String text);
    }

    /**
     * Responds to a failed request, unless the client has disconnected.
     *
     * @param maxBodyBytes limit that the request body was read with
     */
    public static void respond(RoutingContext context, Throwable cause, int maxBodyBytes, ErrorResponse response) {
        int status = context.statusCode();
        if (cause instanceof RejectedException rejected) {
            response.send(context, rejected.status(), String.valueOf(rejected.getMessage()));
        } else if (StoreErrors.of(cause) != null) {
            Problem problem = StoreErrors.problem("the request to the store has failed", cause);
            response.send(context, problem.status(), problem.detail());
        } else if (status == 413 || cause instanceof HttpPostRequestDecoder.TooLongFormFieldException) {
            // curl -d declares any body as a form, and a form of unknown length fails in the form decoder.
            response.send(context, 413, "the body is larger than " + maxBodyBytes + " bytes");
        } else if (status >= 400 && status < 500) {
            response.send(context, status, "the request is malformed");
        } else if (isClientFailure(cause)) {
            // Do not reset the stream: on a failing connection each failed reset would fail all streams again.
            LOG.debug("HTTP API: client disconnected", cause);
        } else {
            HttpServerRequest request = context.request();
            LOG.error("HTTP API: {} {} failed", request.method(), request.path(), cause);
            response.send(context, 500, "internal error; see the log of this agent");
        }
    }

    /**
     * Whether the client caused the failure: it disconnected, or violated the HTTP/2 protocol. No response is possible.
     */
    private static boolean isClientFailure(Throwable cause) {
        return cause instanceof HttpClosedException
                || cause instanceof ClosedChannelException
                || cause instanceof StreamResetException
                || cause instanceof Http2Exception;
    }
}

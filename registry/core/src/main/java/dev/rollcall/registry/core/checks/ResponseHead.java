package dev.rollcall.registry.core.checks;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.NetSocket;
import java.io.IOException;

/**
 * Reads the status and headers of the final HTTP/1 response on a connection. Vert.x's HTTP client takes {@code 102
 * Processing} for the final response.
 */
final class ResponseHead {
    private static final int MAX_HEADER_BYTES = 64 * 1024;
    private static final int SWITCHING_PROTOCOLS = 101;

    private ResponseHead() {}

    /** Reads a response. The caller has to close the connection. */
    static Future<HttpResponse> read(NetSocket socket) {
        Promise<HttpResponse> head = Promise.promise();
        EmbeddedChannel decoder = new EmbeddedChannel(
                new HttpResponseDecoder(new HttpDecoderConfig().setMaxHeaderSize(MAX_HEADER_BYTES)));
        socket.exceptionHandler(head::tryFail);
        socket.endHandler(ignored -> head.tryFail(new IOException("the connection was closed before a response")));
        socket.handler(bytes -> {
            if (head.future().isComplete()) {
                return;
            }
            decoder.writeInbound(Unpooled.wrappedBuffer(bytes.getBytes()));
            for (Object part = decoder.readInbound(); part != null; part = decoder.readInbound()) {
                if (part instanceof HttpResponse response) {
                    complete(head, response);
                }
                ReferenceCountUtil.release(part);
            }
        });
        return head.future().onComplete(ignored -> decoder.finishAndReleaseAll());
    }

    private static void complete(Promise<HttpResponse> head, HttpResponse response) {
        int status = response.status().code();
        if (response.decoderResult().isFailure()) {
            head.tryFail(new IOException("the response is not valid HTTP: "
                    + response.decoderResult().cause().getMessage()));
        } else if (status >= 200 || status == SWITCHING_PROTOCOLS) {
            head.tryComplete(response);
        }
    }
}

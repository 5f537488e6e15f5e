package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.net.RelayHeaders;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Settings;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/**
 * Removes {@code Upgrade: h2c} from the first request of a connection if the upgrade is incomplete or has a body, so that the
 * request is served over HTTP/1.1 (RFC 9110, 7.8). Vert.x would send a 400 that never ends, or read the body without flow control.
 *
 * <p>The request of a proxy is not upgraded either. The proxy would copy later requests without marking them, so that they would
 * seem to come from its host.
 */
final class UpgradeFilter extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request) {
            HttpHeaders headers = request.headers();
            if (headers.contains(HttpHeaderNames.UPGRADE, Http2CodecUtil.HTTP_UPGRADE_PROTOCOL_NAME, true)
                    && !canUpgrade(request)) {
                headers.remove(HttpHeaderNames.UPGRADE);
            }
        }
        context.fireChannelRead(message);
        context.pipeline().remove(this);
    }

    private static boolean canUpgrade(HttpRequest request) {
        String connection = request.headers().get(HttpHeaderNames.CONNECTION, "");
        String settings = request.headers().get(Http2CodecUtil.HTTP_UPGRADE_SETTINGS_HEADER);
        return Arrays.asList(connection.toLowerCase(Locale.ROOT).split(" *, *", -1))
                        .containsAll(List.of("upgrade", "http2-settings"))
                && !RelayHeaders.isRelayed(request.headers()::contains)
                && settings != null
                && areValid(settings)
                && request.decoderResult().isSuccess()
                && request.headers().contains(HttpHeaderNames.HOST)
                && !HttpUtil.isTransferEncodingChunked(request)
                && request.headers().get(HttpHeaderNames.CONTENT_LENGTH, "0").equals("0");
    }

    @SuppressWarnings("ModifiedButNotUsed") // put validates the values
    private static boolean areValid(String encoded) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(encoded));
            Http2Settings settings = new Http2Settings();
            while (bytes.remaining() >= Http2CodecUtil.SETTING_ENTRY_LENGTH) {
                settings.put(bytes.getChar(), Long.valueOf(Integer.toUnsignedLong(bytes.getInt())));
            }
            return !bytes.hasRemaining();
        } catch (IllegalArgumentException invalid) {
            return false;
        }
    }
}

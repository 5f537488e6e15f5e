package dev.rollcall.agent.adapters.consul.http.kv;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.http.body.RejectedException;
import io.vertx.ext.web.RoutingContext;
import java.net.URLDecoder;

/**
 * The end of a request path as bytes, percent-decoded once. The router's own path parameters are not usable for keys: they are
 * normalized, so that {@code a//b} would become {@code a/b}.
 */
final class RequestPath {
    private RequestPath() {}

    /**
     * Returns what follows a prefix in the request path.
     *
     * @param prefix begins and ends with a slash
     */
    static ByteString after(String prefix, RoutingContext context) {
        String path = context.request().path();
        if (!path.startsWith(prefix)) {
            if (prefix.equals(path + "/")) {
                return ByteString.EMPTY;
            }
            // The router matches the normalized path, for example of /v1/x/../kv/a.
            throw new RejectedException(400, "the path must begin with " + prefix);
        }
        try {
            // Bytes above 127, which a URL should escape, arrive as characters with the same number.
            String escaped = path.substring(prefix.length()).replace("+", "%2B");
            return ByteString.copyFrom(URLDecoder.decode(escaped, ISO_8859_1), ISO_8859_1);
        } catch (IllegalArgumentException malformed) {
            throw new RejectedException(400, "the URL is malformed: % must be followed by two hexadecimal digits");
        }
    }
}

package dev.rollcall.agent.http.consul.kv;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.http.body.RejectedException;
import io.vertx.ext.web.RoutingContext;
import java.io.ByteArrayOutputStream;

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
        return decode(path, prefix.length());
    }

    private static ByteString decode(String path, int from) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(path.length() - from);
        for (int i = from; i < path.length(); i++) {
            char c = path.charAt(i);
            if (c != '%') {
                // Bytes above 127, which a URL should escape, arrive as characters with the same number.
                out.write(c);
                continue;
            }
            int high = i + 2 < path.length() ? Character.digit(path.charAt(i + 1), 16) : -1;
            int low = high < 0 ? -1 : Character.digit(path.charAt(i + 2), 16);
            if (low < 0) {
                throw new RejectedException(400, "the URL is malformed: % must be followed by two hexadecimal digits");
            }
            out.write(high << 4 | low);
            i += 2;
        }
        return ByteString.copyFrom(out.toByteArray());
    }
}

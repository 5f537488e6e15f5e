package dev.rollcall.agent.transport.http.message;

import dev.rollcall.storage.api.UserNames;
import io.vertx.core.MultiMap;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** An HTTP request without its body, and what its connection tells about the client. Names match in any case. */
public interface RequestHead {
    static RequestHead of(RoutingContext context) {
        return new RoutedHead(context);
    }

    /** Returns the normalized path. */
    String path();

    /** Returns the parameters of the query. */
    MultiMap params();

    /** Returns the first value of a header. */
    @Nullable
    String header(CharSequence name);

    List<String> headers(CharSequence name);

    default boolean hasHeader(CharSequence name) {
        return header(name) != null;
    }

    boolean isHttp2();

    /** Whether the request comes from the loopback interface or a unix socket. */
    boolean isLocal();

    /** Returns the address of the client, for logs. */
    String address();

    /** Returns null without TLS. */
    @Nullable
    SSLSession session();

    /** Whether the client has presented a certificate. */
    boolean hasCertificate();

    /** Whether this agent has verified the client's certificate. Only the store can verify a key. */
    default boolean isCertified(Function<SSLSession, @Nullable String> nameOf) {
        SSLSession session = session();
        return session != null && hasCertificate() && !UserNames.isFingerprint(nameOf.apply(session));
    }

    /** Returns the first value of a parameter, or else the default. */
    default String param(String name, String absent) {
        String value = params().get(name);
        return value == null ? absent : value;
    }

    /** Returns the rest of the path if that is a single segment behind the prefix; otherwise null. It is not decoded. */
    default @Nullable String segmentAfter(String prefix) {
        String path = path();
        boolean matches =
                path.length() > prefix.length() && path.startsWith(prefix) && path.indexOf('/', prefix.length()) < 0;
        return matches ? path.substring(prefix.length()) : null;
    }
}

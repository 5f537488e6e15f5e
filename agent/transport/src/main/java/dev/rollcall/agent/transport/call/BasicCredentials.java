package dev.rollcall.agent.transport.call;

import dev.rollcall.agent.transport.http.message.RequestHead;
import io.vertx.core.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** The user and the password in an {@code Authorization} header with the scheme {@code Basic} (RFC 7617). */
public record BasicCredentials(String user, String password) {

    private static final String SCHEME = "Basic ";

    /** Returns null for another scheme. A malformed value gives an empty user, which no store accepts. */
    public static @Nullable BasicCredentials of(RequestHead request) {
        String header = request.header(HttpHeaders.AUTHORIZATION);
        if (header == null || !header.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
            return null;
        }
        try {
            byte[] decoded =
                    Base64.getDecoder().decode(header.substring(SCHEME.length()).strip());
            String[] parts = new String(decoded, StandardCharsets.UTF_8).split(":", 2);
            return new BasicCredentials(parts[0], parts.length == 2 ? parts[1] : "");
        } catch (IllegalArgumentException malformed) {
            return new BasicCredentials("", "");
        }
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return user;
    }
}

package dev.rollcall.agent.transport.call;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** The kinds of token that Rollcall adds to those of etcd. No token of etcd begins like them. */
public final class TokenFormats {
    /** The user that a voter without {@code --agent-user} acts as, if it exists. */
    public static final String VOTER_USER = "rollcall-voter";

    private static final String LONG_LIVED = "rct_";
    private static final String FORWARDED = "rca_";

    private TokenFormats() {}

    /** Returns a long-lived token. Its id has no underscore. */
    public static String longLived(String id, String secret) {
        return LONG_LIVED + id + "_" + secret;
    }

    /** Returns the password in the text of a file: its first line. A password may begin or end with spaces, but a token does not. */
    public static String passwordIn(String text) {
        String line = text.lines().findFirst().orElse("");
        return idOf(line.strip()) == null ? line : line.strip();
    }

    /** Returns the id of a long-lived token; null for any other text. */
    public static @Nullable String idOf(@Nullable String token) {
        int end = token == null || !token.startsWith(LONG_LIVED) ? -1 : token.indexOf('_', LONG_LIVED.length());
        return token == null || end < 0 ? null : token.substring(LONG_LIVED.length(), end);
    }

    /**
     * The token by which an agent names the user of a certificate that it has verified. etcd refuses it, so that it never
     * takes the agent for the caller.
     */
    public record Forwarded(String commonName, String agentToken) {
        /** Returns null for any other token. */
        public static @Nullable Forwarded parse(String token) {
            int end = token.startsWith(FORWARDED) ? token.indexOf('_', FORWARDED.length()) : -1;
            if (end <= FORWARDED.length()) {
                return null;
            }
            try {
                byte[] name = HexFormat.of().parseHex(token, FORWARDED.length(), end);
                return new Forwarded(new String(name, StandardCharsets.UTF_8), token.substring(end + 1));
            } catch (IllegalArgumentException malformed) {
                return null;
            }
        }

        public String encode() {
            return FORWARDED + HexFormat.of().formatHex(commonName.getBytes(StandardCharsets.UTF_8)) + "_" + agentToken;
        }

        /** Omits the token. */
        @Override
        public String toString() {
            return commonName;
        }
    }
}

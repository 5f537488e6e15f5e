package dev.rollcall.registry.core.checks;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rollcall.client.syntax.Authority;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.Charset;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The URL of one request of an HTTP check. Like browsers, and unlike {@link URI}, it accepts any character in the path and
 * the query.
 *
 * @param authorization value of the header for the credentials in the URL; null without any
 * @param target path and query
 */
record CheckUrl(
        boolean secure, Authority authority, @Nullable String authorization, String target) {
    /** Scheme, user information, authority, path and query; all are optional. */
    private static final Pattern PARTS =
            Pattern.compile("(?is)(?:([a-z][a-z0-9+.-]*):)?(?://(?:([^/?#]*)@)?([^/?#]*))?([^#]*).*");

    private static final Pattern STRAY_PERCENT = Pattern.compile("%(?!\\p{XDigit}{2})");
    private static final Pattern ILLEGAL = Pattern.compile("[^\\w.~!$&'()*+,;=:@/?%-]|" + STRAY_PERCENT.pattern());

    /** Parses the URL of a check. As in Go, and so in Consul and the kubelet, the path is encoded and the query is sent as it is written. */
    static CheckUrl of(String url) {
        Matcher parts = parts(url);
        String path = parts.group(4).split("\\?", 2)[0];
        // Go keeps square brackets unless it encodes another character.
        boolean legal = !ILLEGAL.matcher(path.replaceAll("[\\[\\]]", "")).find();
        return absolute(
                parts.group(1),
                parts,
                (legal ? path : encode(path, UTF_8)) + parts.group(4).substring(path.length()));
    }

    /**
     * Returns the URL to which a {@code Location} header leads.
     *
     * @throws IllegalArgumentException if it is no HTTP URL
     */
    CheckUrl redirect(String location) {
        Matcher parts = parts(location);
        // A header has one character for each byte.
        String reference = encode(parts.group(4), ISO_8859_1);
        if (parts.group(1) != null || parts.group(3) != null) {
            return absolute(parts.group(1) != null ? parts.group(1) : secure ? "https" : "http", parts, reference);
        }
        String path = encode(target.split("\\?", 2)[0], UTF_8);
        if (reference.isEmpty() || reference.startsWith("?")) {
            return new CheckUrl(secure, authority, null, reference.isEmpty() ? target : path + reference);
        }
        URI resolved =
                URI.create("http://host" + path).resolve(reference.startsWith("/") ? reference : "./" + reference);
        String query = resolved.getRawQuery();
        return new CheckUrl(secure, authority, null, resolved.getRawPath() + (query == null ? "" : "?" + query));
    }

    int port() {
        return authority.port() != Authority.NO_PORT ? authority.port() : secure ? 443 : 80;
    }

    boolean hasOriginOf(CheckUrl other) {
        return secure == other.secure
                && port() == other.port()
                && authority.host().equalsIgnoreCase(other.authority.host());
    }

    private static Matcher parts(String url) {
        Matcher parts = PARTS.matcher(url);
        if (!parts.matches()) {
            throw new IllegalStateException("the pattern matches every text");
        }
        return parts;
    }

    private static CheckUrl absolute(String scheme, Matcher parts, String target) {
        boolean secure = scheme.equalsIgnoreCase("https");
        if (parts.group(3) == null || !(secure || scheme.equalsIgnoreCase("http"))) {
            throw new IllegalArgumentException("the redirect does not lead to an http:// or https:// URL");
        }
        return new CheckUrl(
                secure,
                Authority.parse(parts.group(3)),
                parts.group(2) == null ? null : basic(parts.group(2)),
                target.startsWith("/") ? target : "/" + target);
    }

    private static String basic(String userInfo) {
        String encoded = STRAY_PERCENT.matcher(userInfo).replaceAll("%25").replace("+", "%2B");
        String credentials = URLDecoder.decode(encoded.contains(":") ? encoded : encoded + ":", UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
    }

    private static String encode(String text, Charset charset) {
        HexFormat hex = HexFormat.of().withPrefix("%").withUpperCase();
        return ILLEGAL.matcher(text)
                .replaceAll(found -> hex.formatHex(found.group().getBytes(charset)));
    }

    /** Omits the credentials and the parameters. */
    @Override
    public String toString() {
        return authority + target.split("[?;]", 2)[0];
    }
}

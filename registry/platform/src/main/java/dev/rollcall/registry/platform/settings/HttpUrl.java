package dev.rollcall.registry.platform.settings;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.HostNames;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An HTTP URL of host and port, as etcd's flags accept it. The path is empty or a slash.
 *
 * <p>The host keeps its case, as in etcd, but {@code equals} ignores it.
 *
 * @param host name or IP literal, IPv6 without brackets
 * @param port 1 to 65535; for listening also 0, which selects a free port
 * @param tls whether the scheme is https
 */
public record HttpUrl(String host, int port, boolean tls) {
    /** Limit of peer URLs of one member. */
    private static final int MAX_PEER_URLS = 16;

    /** An http URL. */
    public HttpUrl(String host, int port) {
        this(host, port, false);
    }

    /**
     * Parses {@code http://host:port} or {@code https://host:port}.
     *
     * @throws ConfigException for any other text
     */
    public static HttpUrl parse(String text) throws ConfigException {
        String url = text.strip();
        int colon = url.indexOf("://");
        String scheme = colon < 0 ? "" : url.substring(0, colon).toLowerCase(Locale.ROOT);
        if (scheme.equals("unix") || scheme.equals("unixs")) {
            throw new ConfigException(
                    "'" + text + "': only --listen-client-urls takes " + scheme + "://, use http://host:port");
        }
        if (!scheme.equals("http") && !scheme.equals("https")) {
            throw malformed(text);
        }
        String authority = url.substring(colon + 3);
        if (authority.endsWith("/")) {
            authority = authority.substring(0, authority.length() - 1);
        }
        try {
            Authority address = Authority.parse(authority);
            // Unlike a plain address, a URL has brackets only around IPv6 addresses (RFC 3986, 3.2.2).
            boolean bracketedName = authority.startsWith("[") && !address.host().contains(":");
            if (address.port() == Authority.NO_PORT || bracketedName) {
                throw malformed(text);
            }
            return new HttpUrl(HostNames.require("host", address.host()), address.port(), scheme.equals("https"));
        } catch (IllegalArgumentException notAnAddress) {
            throw malformed(text);
        }
    }

    /**
     * Parses a URL that was validated before it was stored or sent.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static HttpUrl of(String checked) {
        try {
            return parse(checked);
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.line(), e);
        }
    }

    /** Whether two lists contain the same URLs, ignoring order and case. */
    public static boolean same(Collection<String> left, Collection<String> right) {
        return left.size() == right.size() && setOf(left).equals(setOf(right));
    }

    private static Set<HttpUrl> setOf(Collection<String> urls) {
        return urls.stream().map(HttpUrl::of).collect(Collectors.toSet());
    }

    /** Returns the URLs as the member list has them: sorted, and normalized so that equal URLs are equal strings. */
    public static List<String> sorted(Collection<HttpUrl> urls) {
        return urls.stream().map(HttpUrl::toString).sorted().toList();
    }

    /** Returns the distinct peer URLs that a client has sent, {@link #sorted}; none if any is invalid or they are too many. */
    public static List<String> ofPeer(List<String> texts) {
        try {
            List<HttpUrl> urls = texts.stream().map(HttpUrl::of).toList();
            List<String> distinct = sorted(urls).stream().distinct().toList();
            return distinct.size() > MAX_PEER_URLS || urls.stream().anyMatch(url -> url.port == 0)
                    ? List.of()
                    : distinct;
        } catch (IllegalArgumentException malformed) {
            return List.of();
        }
    }

    private static ConfigException malformed(String text) {
        return new ConfigException("'" + text + "' is not of the form http://host:port");
    }

    /** Whether the host is a wildcard address, to which clients cannot connect. */
    public boolean wildcard() {
        return host.equals("0.0.0.0") || host.equals("::");
    }

    /** The same URL with another host. */
    public HttpUrl withHost(String other) {
        return new HttpUrl(other, port, tls);
    }

    /** Whether both have the same host and port. */
    public boolean isSameAddress(HttpUrl other) {
        return port == other.port && host.equalsIgnoreCase(other.host);
    }

    /** Host and port, with IPv6 addresses in brackets. */
    public String authority() {
        return new Authority(host, port).toString();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof HttpUrl url && tls == url.tls && isSameAddress(url);
    }

    @Override
    public int hashCode() {
        return 31 * host.toLowerCase(Locale.ROOT).hashCode() + port;
    }

    /**
     * The URL as published to other members. The zone of an IPv6 address is encoded as in RFC 6874, like in Go's clients.
     */
    @Override
    public String toString() {
        return (tls ? "https://" : "http://") + authority().replace("%", "%25");
    }

    /** Returns the same address with https. */
    public HttpUrl withTls() {
        return new HttpUrl(host, port, true);
    }
}

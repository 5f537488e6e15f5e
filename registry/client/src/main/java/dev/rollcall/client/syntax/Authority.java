package dev.rollcall.client.syntax;

/**
 * A host and an optional port, as in a URL or a Host header. Source: RFC 3986, section 3.2.
 *
 * <p>The characters of the host are not checked, because resolvers and etcd accept more than {@link java.net.URI}: {@code
 * my_app_1}, for example.
 *
 * @param host name or IP address, without brackets
 * @param port 0 to 65535, or {@link #NO_PORT}
 */
public record Authority(String host, int port) {
    /** The port of an authority that has none. */
    public static final int NO_PORT = -1;

    private static final int MAX_PORT = 65_535;

    /**
     * Parses {@code host}, {@code host:port}, {@code [::1]} or {@code [fe80::1%eth0]:port}.
     *
     * @throws IllegalArgumentException for any other text; the message says what is wrong, but does not repeat the text
     */
    public static Authority parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon <= text.lastIndexOf(']')) {
            return new Authority(parseHost(text), NO_PORT);
        }
        return new Authority(parseHost(text.substring(0, colon)), parsePort(text.substring(colon + 1)));
    }

    /** Like {@link #parse}, for the address of an instance at other sites. Checks the host, and takes a bare IPv6 address. */
    public static Authority parseWan(String text) {
        try {
            boolean bare = !text.startsWith("[") && text.indexOf(':') != text.lastIndexOf(':');
            Authority address = parse(bare ? "[" + text + "]" : text);
            HostNames.require("the host", address.host);
            return address.port == 0 ? address.requirePort() : address;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the WAN address is not HOST or HOST:PORT: " + e.getMessage(), e);
        }
    }

    private static String parseHost(String text) {
        // As in Go, any host may have brackets: templates for both IP versions always write them.
        boolean bracketed = text.startsWith("[") && text.endsWith("]");
        if (isIpv6(text) && !bracketed) {
            throw new IllegalArgumentException("an IPv6 address needs brackets, as in [::1]:2379");
        }
        // RFC 6874 encodes the '%' before a zone id as %25, but most tools do not encode it.
        String host = bracketed ? text.substring(1, text.length() - 1).replaceFirst("%25(?=.)", "%") : text;
        if (host.isEmpty()) {
            throw new IllegalArgumentException("the host is missing");
        }
        return host;
    }

    private static int parsePort(String digits) {
        int port = digits.isEmpty() ? NO_PORT : 0;
        for (int i = 0; i < digits.length(); i++) {
            char digit = digits.charAt(i);
            if (digit < '0' || digit > '9') {
                throw new IllegalArgumentException("the port must be a number");
            }
            port = port * 10 + (digit - '0');
            if (port > MAX_PORT) {
                throw outOfRange(digits);
            }
        }
        return port;
    }

    private static IllegalArgumentException outOfRange(String port) {
        return new IllegalArgumentException("port " + port + " is out of range: use 1 to " + MAX_PORT);
    }

    private static boolean isIpv6(String host) {
        return host.indexOf(':') >= 0;
    }

    /**
     * Returns this authority if it has a port to which a client can connect.
     *
     * @throws IllegalArgumentException if the port is missing or 0
     */
    public Authority requirePort() {
        if (port == NO_PORT) {
            throw new IllegalArgumentException("the port is missing");
        }
        if (port == 0) {
            throw outOfRange("0");
        }
        return this;
    }

    /** Returns {@code host} or {@code host:port}, with brackets around an IPv6 address. */
    @Override
    public String toString() {
        String text = isIpv6(host) ? "[" + host + "]" : host;
        return port == NO_PORT ? text : text + ":" + port;
    }
}

package dev.rollcall.agent.server.config;

import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * URL of a unix socket to listen on.
 *
 * @param path of the socket's file
 * @param tls whether the scheme is unixs
 */
public record UnixSocketUrl(String path, boolean tls) {
    private static final String UNIX = "unix://";
    private static final String UNIX_TLS = "unixs://";
    /** Size of {@code sun_path} on Linux without the terminating zero. */
    private static final int MAX_SOCKET_PATH_BYTES = 107;

    public static boolean isUnix(String url) {
        return url.startsWith(UNIX) || url.startsWith(UNIX_TLS);
    }

    /**
     * The {@code unix://} and {@code unixs://} URLs in a comma-separated list. As in etcd, the path is everything after the
     * two slashes.
     */
    public static List<UnixSocketUrl> parseAll(String text) throws ConfigException {
        List<UnixSocketUrl> sockets = new ArrayList<>();
        for (String url : Values.list(text)) {
            if (isUnix(url)) {
                boolean tls = url.startsWith(UNIX_TLS);
                String path = url.substring((tls ? UNIX_TLS : UNIX).length());
                if (path.isEmpty() || path.getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
                    throw new ConfigException(
                            "'" + url + "' needs a path of at most " + MAX_SOCKET_PATH_BYTES + " bytes");
                }
                sockets.add(new UnixSocketUrl(path, tls));
            }
        }
        return sockets;
    }

    @Override
    public String toString() {
        return (tls ? "unixs://" : "unix://") + path;
    }
}

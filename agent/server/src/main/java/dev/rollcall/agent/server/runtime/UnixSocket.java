package dev.rollcall.agent.server.runtime;

import dev.rollcall.agent.store.port.StartException;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** Prepares the file of a unix socket to listen on. Netty creates the file, and deletes it when the port is closed. */
public final class UnixSocket {
    private UnixSocket() {}

    /**
     * Deletes a socket that a killed process has left behind.
     *
     * @throws StartException if a process listens on the socket, or the file is not a socket
     */
    public static void prepare(Vertx vertx, Path path) {
        String failed = "cannot listen on unix://" + path + ": ";
        if (!vertx.isNativeTransportEnabled()) {
            throw new StartException(
                    failed + "Netty's native transport is not available: " + vertx.unavailableNativeTransportCause());
        }
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        try {
            if (!Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                    .isOther()) {
                throw new StartException(failed + "the file is not a socket");
            }
            if (isListening(path)) {
                throw new StartException(failed + "the socket is in use by another process");
            }
            Files.delete(path);
        } catch (IOException e) {
            throw new StartException(failed + e, e);
        }
    }

    private static boolean isListening(Path path) throws IOException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            return channel.isConnected();
        } catch (ConnectException refused) {
            return false;
        }
    }
}

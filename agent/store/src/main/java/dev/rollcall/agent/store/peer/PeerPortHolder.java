package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the peer port of a member that is starting, and refuses every request. If two members hold their ports before they look for
 * each other, at least one finds the other.
 */
public final class PeerPortHolder {
    private static final Logger log = LoggerFactory.getLogger(PeerPortHolder.class);
    private static final int READ_TIMEOUT_MS = 500;
    private static final int REQUEST_BYTES_MAX = 16 << 10;

    private record Listener(ServerSocket socket, Thread thread) {}

    private final List<Listener> listeners = new CopyOnWriteArrayList<>();

    /** Listens at these addresses. One that cannot be used is left to the member, which reports it. */
    public void hold(List<HttpUrl> urls) {
        for (HttpUrl url : urls) {
            try {
                ServerSocket socket = new ServerSocket();
                Thread thread = new Thread(() -> refuseAll(socket), "peer-port");
                thread.setDaemon(true);
                listeners.add(new Listener(socket, thread));
                socket.bind(new InetSocketAddress(url.host(), url.port()));
                thread.start();
            } catch (IOException e) {
                log.debug("cannot hold the peer port {}: {}", url, e.getMessage());
            }
        }
    }

    private static void refuseAll(ServerSocket listener) {
        byte[] refusal = Frames.of(
                        FrameType.REFUSED,
                        Refusal.retryable("the member is starting").encode())
                .getBytes();
        while (!listener.isClosed()) {
            try (Socket socket = listener.accept()) {
                socket.setSoTimeout(READ_TIMEOUT_MS);
                socket.getOutputStream().write(refusal);
                socket.shutdownOutput();
                // Closing with unread bytes would reset the connection, which looks like a member that is down.
                var unused = socket.getInputStream().readNBytes(REQUEST_BYTES_MAX);
            } catch (IOException e) {
                log.debug("held peer port: {}", e.getMessage());
            }
        }
    }

    /** Frees the ports. Blocks until the threads have ended, because a socket stays bound while one is in {@code accept}. */
    public void release() {
        for (Listener listener : listeners) {
            try {
                listener.socket().close();
                listener.thread().join();
            } catch (IOException e) {
                log.debug("cannot close the held peer port: {}", e.getMessage());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        listeners.clear();
    }
}

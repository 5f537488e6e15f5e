package dev.rollcall.agent.peer;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.net.HostResolver;
import dev.rollcall.agent.peer.message.FrameType;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Requests a description of the cluster from a member, before this process has a member of its own. Blocks. */
public final class ClusterInfoRequest {
    private static final int CONNECT_TIMEOUT_MS = 1_000;
    /** Longer than the other member waits for its quorum. */
    private static final int RESPONSE_TIMEOUT_MS = 5_000;

    private static final int MAGIC = 0x52434C31; // "RCL1"

    private record Response(FrameType type, Buffer payload) {}

    /** A member runs at the URL, but does not describe its cluster. */
    public static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1L;

        public RefusedException(String reason, @Nullable Throwable cause) {
            super(reason, cause);
        }
    }

    private ClusterInfoRequest() {}

    /**
     * Sends the request to the member at this URL. Tries all addresses of its host.
     *
     * @throws SocketException if no address responds
     * @throws IOException if a member refuses, with the reason
     */
    public static ClusterInfo send(HttpUrl url, PeerTls tls) throws IOException {
        List<String> failures = new ArrayList<>();
        @Nullable IOException response = null;
        for (InetAddress address : HostResolver.lookUp(url.host())) {
            try {
                return send(address, url, tls);
            } catch (SocketException | InterruptedIOException e) {
                failures.add(String.valueOf(e.getMessage()));
            } catch (IOException e) {
                response = e;
            }
        }
        throw response == null ? new ConnectException(String.join(", ", new LinkedHashSet<>(failures))) : response;
    }

    private static ClusterInfo send(InetAddress address, HttpUrl url, PeerTls tls) throws IOException {
        try (Socket plain = new Socket()) {
            connect(plain, address, url);
            Response response = exchange(plain, url, tls);
            if (response.type() == FrameType.REFUSED) {
                throw new RefusedException(
                        "refused: " + Refusal.decode(response.payload()).why(), null);
            }
            if (response.type() != FrameType.CLUSTER_INFO) {
                throw new IOException("unexpected response of type " + response.type());
            }
            return ClusterInfo.decode(response.payload());
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static void connect(Socket socket, InetAddress address, HttpUrl url) throws IOException {
        socket.connect(new InetSocketAddress(address, url.port()), CONNECT_TIMEOUT_MS);
        socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
    }

    private static Response exchange(Socket plain, HttpUrl url, PeerTls tls) throws IOException {
        boolean verified = false;
        try {
            Socket socket = tls.connected(plain, url);
            verified = url.tls();
            return request(socket);
        } catch (InterruptedIOException e) {
            throw new RefusedException("connected but silent: its process is suspended or overloaded", e);
        } catch (IOException e) {
            // A member closes the connection if it rejects the certificate.
            if (verified) {
                throw new RefusedException("refused after the TLS handshake: " + e.getMessage(), e);
            }
            if (url.tls() && responds(plain.getInetAddress(), url)) {
                throw new RefusedException("TLS handshake failed: " + e.getMessage(), e);
            }
            // A member with the other scheme closes the connection at once, and so does a proxy whose member is down.
            HttpUrl other = new HttpUrl(url.host(), url.port(), !url.tls());
            throw responds(plain.getInetAddress(), other)
                    ? new RefusedException("wrong scheme: it responds at " + other, null)
                    : e;
        }
    }

    /** Nothing of the response is used, because its sender is not verified. */
    private static boolean responds(InetAddress address, HttpUrl url) {
        try (Socket socket = new Socket()) {
            connect(socket, address, url);
            if (url.tls()) {
                return PeerTls.isSpokenAt(socket);
            }
            request(socket);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static Response request(Socket socket) throws IOException {
        byte[] payload = Buffer.buffer().appendInt(MAGIC).getBytes();
        socket.getOutputStream()
                .write(Frames.of(FrameType.CLUSTER_INFO_REQUEST, payload).getBytes());
        return read(socket.getInputStream());
    }

    private static Response read(InputStream in) throws IOException {
        Queue<Response> responses = new ArrayDeque<>();
        Queue<String> errors = new ArrayDeque<>();
        Frames frames = new Frames((type, payload) -> responses.add(new Response(type, payload)), errors::add);
        byte[] chunk = new byte[8192];
        while (responses.isEmpty()) {
            int read = in.read(chunk);
            if (read < 0) {
                throw new IOException("connection closed without a response");
            }
            frames.handle(Buffer.buffer(Arrays.copyOf(chunk, read)));
            if (!errors.isEmpty()) {
                throw new IOException(errors.remove());
            }
        }
        return responses.remove();
    }

    /** Whether this frame is a valid request. */
    static boolean isRequest(FrameType type, Buffer payload) {
        return type == FrameType.CLUSTER_INFO_REQUEST && payload.length() >= 4 && payload.getInt(0) == MAGIC;
    }
}

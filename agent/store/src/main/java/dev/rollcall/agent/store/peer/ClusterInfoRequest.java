package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRow;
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
import java.util.Optional;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Requests a description of the cluster from a member, before this process has a member of its own. Blocks. */
public final class ClusterInfoRequest {
    private static final int CONNECT_TIMEOUT_MS = 1_000;
    /** Longer than the other member waits for its quorum. */
    private static final int RESPONSE_TIMEOUT_MS = 5_000;

    private static final int MAGIC = 0x52434C31; // "RCL1"
    private static final long NO_CLUSTER = 0;

    private record Response(FrameType type, Buffer payload) {}

    /** A process runs at the URL, but does not describe its cluster. */
    public static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1L;

        private final PeerKind kind;

        public RefusedException(PeerKind kind, String reason, @Nullable Throwable cause) {
            super(reason, cause);
            this.kind = kind;
        }

        public PeerKind kind() {
            return kind;
        }
    }

    private ClusterInfoRequest() {}

    /** Like {@link #send(HttpUrl, PeerTls, long)}, for a process that founds no cluster. */
    public static ClusterInfo send(HttpUrl url, PeerTls tls) throws IOException {
        return send(url, tls, NO_CLUSTER);
    }

    /**
     * Sends the request to the member at this URL. Tries all addresses of its host.
     *
     * @param clusterId of the cluster that this process would found, for {@link RefusedException#kind}
     * @throws SocketException if no address responds
     * @throws IOException if a member refuses, with the reason
     */
    public static ClusterInfo send(HttpUrl url, PeerTls tls, long clusterId) throws IOException {
        List<String> failures = new ArrayList<>();
        @Nullable IOException response = null;
        for (InetAddress address : HostResolver.lookUp(url.host())) {
            try {
                return send(address, url, tls, clusterId);
            } catch (SocketException | InterruptedIOException e) {
                failures.add(String.valueOf(e.getMessage()));
            } catch (IOException e) {
                response = e;
            }
        }
        throw response == null ? new ConnectException(String.join(", ", new LinkedHashSet<>(failures))) : response;
    }

    private static ClusterInfo send(InetAddress address, HttpUrl url, PeerTls tls, long clusterId) throws IOException {
        try (Socket plain = new Socket()) {
            connect(plain, address, url);
            Response response = exchange(plain, url, tls, clusterId);
            if (response.type() == FrameType.REFUSED) {
                throw new RefusedException(
                        PeerKind.MEMBER,
                        "refused: " + Refusal.decode(response.payload()).why(),
                        null);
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

    private static Response exchange(Socket plain, HttpUrl url, PeerTls tls, long clusterId) throws IOException {
        boolean verified = false;
        try {
            Socket socket = tls.connected(plain, url);
            verified = url.tls();
            return request(socket);
        } catch (InterruptedIOException e) {
            throw new RefusedException(
                    PeerKind.UNKNOWN, "connected but silent: its process is suspended or overloaded", e);
        } catch (IOException e) {
            Optional<PeerKind> kind = url.tls() ? probe(plain.getInetAddress(), url, clusterId) : Optional.empty();
            // A member closes the connection if it rejects the certificate.
            if (verified || kind.isPresent()) {
                String step = verified ? "refused after the TLS handshake: " : "TLS handshake failed: ";
                throw new RefusedException(kind.orElse(PeerKind.UNKNOWN), step + TlsCredentials.failureReason(e), e);
            }
            // A member with the other scheme closes the connection at once, and so does a proxy whose member is down.
            HttpUrl other = new HttpUrl(url.host(), url.port(), !url.tls());
            PeerKind otherKind = probe(plain.getInetAddress(), other, clusterId).orElseThrow(() -> e);
            throw new RefusedException(otherKind, "wrong scheme: it responds at " + other, null);
        }
    }

    /** Asks without verifying the other end. Empty if it does not respond with the scheme of the URL. */
    private static Optional<PeerKind> probe(InetAddress address, HttpUrl url, long clusterId) {
        try (Socket socket = new Socket()) {
            connect(socket, address, url);
            return Optional.of(
                    url.tls() ? PeerKind.ofHandshake(socket, url.host(), clusterId) : kind(request(socket), clusterId));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static PeerKind kind(Response response, long clusterId) {
        if (response.type() != FrameType.CLUSTER_INFO) {
            return PeerKind.MEMBER;
        }
        ClusterInfo cluster = ClusterInfo.decode(response.payload());
        boolean founding = cluster.members().stream().noneMatch(MemberRow::started);
        return founding && cluster.clusterId() == clusterId ? PeerKind.FOUNDER : PeerKind.MEMBER;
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

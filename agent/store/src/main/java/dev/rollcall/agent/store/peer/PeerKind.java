package dev.rollcall.agent.store.peer;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * What a new voter can learn about a peer that does not describe its cluster to it.
 *
 * <p>With TLS, the peer says so by its choice of an application protocol (ALPN), which precedes the certificates. The choice is
 * not verified, so it may only decide whether the voter waits. An attacker who can forge it can also make the peer look down.
 */
public enum PeerKind {
    /** It founds the same cluster, and has not had a quorum yet. */
    FOUNDER,
    /** It belongs to another cluster, or to one that may have data. */
    MEMBER,
    /** It does not say: a suspended process or a proxy. */
    UNKNOWN;

    private static final String MEMBER_PROTOCOL = "rollcall";

    /** The application protocols of a member, the preferred one first. */
    static List<String> protocols(long clusterId, boolean founding) {
        return founding ? List.of(founderProtocol(clusterId), MEMBER_PROTOCOL) : List.of(MEMBER_PROTOCOL);
    }

    private static String founderProtocol(long clusterId) {
        return "rollcall-founder/" + Long.toHexString(clusterId);
    }

    /**
     * Begins a handshake that presents and trusts no certificate, and closes the socket. Blocks.
     *
     * @throws IOException if the other end does not use TLS
     */
    static PeerKind ofHandshake(Socket plain, String host, long clusterId) throws IOException {
        try (SSLSocket socket =
                (SSLSocket) trustingNobody(plain).getSocketFactory().createSocket(plain, host, plain.getPort(), true)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(protocols(clusterId, true).toArray(String[]::new));
            socket.setSSLParameters(parameters);
            try {
                socket.startHandshake();
            } catch (IOException e) {
                if (socket.getApplicationProtocol() == null) {
                    throw e;
                }
            }
            String chosen = socket.getApplicationProtocol();
            if (founderProtocol(clusterId).equals(chosen)) {
                return FOUNDER;
            }
            return MEMBER_PROTOCOL.equals(chosen) ? MEMBER : UNKNOWN;
        }
    }

    private static SSLContext trustingNobody(Socket plain) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new Disconnect(plain)}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Ends a handshake without an alert, which would make the peer log that its certificate is wrong. */
    private record Disconnect(Socket plain) implements X509TrustManager {
        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            try {
                plain.shutdownOutput();
            } catch (IOException e) {
                throw new CertificateException(e);
            }
            throw new CertificateException("no server is trusted");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            throw new CertificateException("no client is trusted");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}

package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Whether a port accepts connections from this machine, and its certificate.
 *
 * @param failure why it does not; null if it does
 * @param resolved whether the host name has an address
 * @param chain its certificates; empty if the port does not use TLS
 */
record PortState(@Nullable String failure, boolean resolved, List<X509Certificate> chain) {
    private static final int TIMEOUT_MS = 3_000;

    boolean open() {
        return failure == null;
    }

    @Nullable
    X509Certificate certificate() {
        return chain.isEmpty() ? null : chain.get(0);
    }

    /** Connects to a port. Sends no data, except for the start of a TLS handshake if the URL requires one. */
    static PortState of(StoreEndpoint endpoint) {
        InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
        if (address.isUnresolved()) {
            return new PortState("the name " + endpoint.host() + " does not resolve", false, List.of());
        }
        try (Socket socket = new Socket()) {
            socket.connect(address, TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            if (!endpoint.tls()) {
                return new PortState(null, true, List.of());
            }
            List<X509Certificate> chain = chain(socket, endpoint);
            return new PortState(chain.isEmpty() ? "it does not use TLS" : null, true, chain);
        } catch (IOException e) {
            // Newer JDKs append the name of the system call.
            String message = String.valueOf(e.getMessage()).replace(" (connect failed)", "");
            return new PortState(
                    message.substring(0, 1).toLowerCase(Locale.ROOT) + message.substring(1), true, List.of());
        }
    }

    /** Returns the server's certificates, valid or not; empty if the server does not use TLS. */
    private static List<X509Certificate> chain(Socket socket, StoreEndpoint endpoint) throws IOException {
        Received received = new Received(socket);
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {received}, null);
            SSLSocket secure =
                    (SSLSocket) context.getSocketFactory().createSocket(socket, endpoint.host(), endpoint.port(), true);
            secure.startHandshake();
        } catch (SSLException refused) {
            // The certificate tells whether the server uses TLS.
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has TLS", e);
        }
        return received.chain;
    }

    /**
     * Records the certificates of a server, and ends the connection without an alert. A member would log a handshake that goes on
     * without a client certificate, but takes this one for a TCP health check.
     */
    private static final class Received implements X509TrustManager {
        private final Socket socket;
        private List<X509Certificate> chain = List.of();

        Received(Socket socket) {
            this.socket = socket;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] presented, String type) throws CertificateException {
            chain = List.of(presented);
            try {
                socket.shutdownOutput();
            } catch (IOException e) {
                throw new CertificateException(e);
            }
            throw new CertificateException("only the certificates were needed");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
            throw new UnsupportedOperationException("this is a client");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}

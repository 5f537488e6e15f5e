package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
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
 * @param certificate null if the port does not use TLS
 */
record PortState(
        @Nullable String failure,
        boolean resolved,
        @Nullable X509Certificate certificate) {
    private static final int TIMEOUT_MS = 3_000;

    boolean open() {
        return failure == null;
    }

    /** Connects to a port. Sends no data, except for a TLS handshake if the URL requires one. */
    static PortState of(StoreEndpoint endpoint) {
        InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
        if (address.isUnresolved()) {
            return new PortState("the name " + endpoint.host() + " does not resolve", false, null);
        }
        try (Socket socket = new Socket()) {
            socket.connect(address, TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            if (!endpoint.tls()) {
                return new PortState(null, true, null);
            }
            X509Certificate certificate = certificate(socket, endpoint);
            return new PortState(certificate == null ? "it does not use TLS" : null, true, certificate);
        } catch (IOException e) {
            // Newer JDKs append the name of the system call.
            String message = String.valueOf(e.getMessage()).replace(" (connect failed)", "");
            return new PortState(message.substring(0, 1).toLowerCase(Locale.ROOT) + message.substring(1), true, null);
        }
    }

    /**
     * Returns the server's certificate, valid or not; null if the server does not use TLS. The handshake may fail afterwards,
     * because the server requires a client certificate.
     */
    private static @Nullable X509Certificate certificate(Socket socket, StoreEndpoint endpoint) throws IOException {
        Received received = new Received();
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
        return received.certificate;
    }

    /** Records the certificate of a server. No data is sent on the connection, so it does not matter who the server is. */
    private static final class Received implements X509TrustManager {
        private @Nullable X509Certificate certificate;

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            certificate = chain[0];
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

package dev.rollcall.agent.transport.tls;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes the connections of clients whose certificates or keys are revoked while they are open. Thread-safe. */
final class OpenConnections {
    private static final Logger LOG = LoggerFactory.getLogger(OpenConnections.class);

    private final String name;

    /** Whether a connection has to end, by the task that closes it. */
    private final Map<Runnable, BooleanSupplier> open = new ConcurrentHashMap<>();

    OpenConnections(String name) {
        this.name = name;
    }

    /** Returns the certificates of the other side; none if it has presented none. */
    static List<X509Certificate> chainOf(SSLSession session) {
        try {
            return Stream.of(session.getPeerCertificates())
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return List.of();
        }
    }

    /** Returns the task to run when the connection has closed. */
    Runnable add(Runnable close, BooleanSupplier isRevoked) {
        open.put(close, isRevoked);
        // The revocation may have come during the handshake.
        check(close, isRevoked);
        return () -> open.remove(close);
    }

    void closeRevoked() {
        open.forEach(this::check);
    }

    private void check(Runnable close, BooleanSupplier isRevoked) {
        if (isRevoked.getAsBoolean() && open.remove(close) != null) {
            LOG.warn("{}: closing a connection whose certificate is revoked", name);
            close.run();
        }
    }
}

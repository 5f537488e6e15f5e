package dev.rollcall.agent.transport.tls;

import dev.rollcall.registry.platform.runtime.Platform;
import java.security.GeneralSecurityException;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS settings of a port, a client, or both.
 *
 * @param files PEM files
 * @param verification how certificates of the other side are verified
 * @param protocols versions and cipher suites
 */
public record TlsSettings(Files files, Verification verification, Protocols protocols) {
    /** A certificate, followed by its intermediate certificates, and its private key. */
    public record KeyFiles(String certificate, String key) {}

    /**
     * PEM files.
     *
     * @param server certificate for accepted connections; null on a client
     * @param client certificate for opened connections; null for the same as {@code server}
     * @param ca trusted certificate authorities; null for those of the system
     * @param crl list of revoked certificates; null for none
     */
    public record Files(
            @Nullable KeyFiles server,
            @Nullable KeyFiles client,
            @Nullable String ca,
            @Nullable String crl) {
        /** No files: a client without a certificate that trusts the authorities of the system. */
        public static final Files NONE = new Files(null, null, null, null);
    }

    /**
     * How certificates of the other side are verified.
     *
     * @param clients whether accepted connections need a client certificate
     * @param servers whether the certificates of servers are verified
     * @param allowedNames common names that are accepted; empty for any
     * @param allowedHosts a certificate has to be valid for one of these names or addresses; empty for any
     */
    public record Verification(boolean clients, boolean servers, List<String> allowedNames, List<String> allowedHosts) {
        /** Servers are verified, clients are not. */
        public static final Verification OF_SERVERS = new Verification(false, true, List.of(), List.of());
        /** Nothing is verified. */
        public static final Verification NONE = new Verification(false, false, List.of(), List.of());

        public Verification {
            allowedNames = List.copyOf(allowedNames);
            allowedHosts = List.copyOf(allowedHosts);
        }
    }

    /**
     * Versions and cipher suites.
     *
     * @param versions in the JDK's spelling, such as {@code TLSv1.3}
     * @param cipherSuites in the JDK's spelling; empty for the defaults
     */
    public record Protocols(List<String> versions, List<String> cipherSuites) {
        /** TLS 1.2 and 1.3 with the default cipher suites. */
        public static final Protocols DEFAULT = new Protocols(List.of("TLSv1.3", "TLSv1.2"), List.of());

        public Protocols {
            versions = List.copyOf(versions);
            cipherSuites = List.copyOf(cipherSuites);
        }

        /**
         * Returns the suites in the order of preference; empty for those of the library. The native executable has no instructions for AES,
         * and is several times faster with ChaCha20.
         */
        List<String> preferred() {
            if (Platform.CURRENT.isJvm()) {
                return cipherSuites;
            }
            return (cipherSuites.isEmpty() ? ofJdk() : cipherSuites)
                    .stream()
                            .sorted(Comparator.comparing(suite -> !suite.contains("CHACHA20")))
                            .toList();
        }

        private static List<String> ofJdk() {
            try {
                SSLContext context = SSLContext.getInstance("TLS");
                // The default context would load the authorities of the system.
                context.init(null, new TrustManager[0], null);
                return List.of(context.getDefaultSSLParameters().getCipherSuites());
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("every JDK has TLS", e);
            }
        }
    }
}

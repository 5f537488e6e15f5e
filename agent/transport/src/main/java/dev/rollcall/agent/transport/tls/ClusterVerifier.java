package dev.rollcall.agent.transport.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the other side in a cluster that has an authority of its own. The handshake proves that it has the key of its
 * certificate, and that key is its identity. No date is compared: the holder of an expired certificate can renew it with the same
 * key, so a refusal would stop only hosts that were off, or whose clock is wrong.
 */
public final class ClusterVerifier extends X509ExtendedTrustManager {
    /** Begins the refusal of a server. */
    public static final String OTHER_CLUSTER = "it belongs to another cluster";

    private final ClusterTls tls;
    private final ClusterTls.Use use;
    private final X509Certificate[] issuers;
    private final @Nullable CertificateVerifier outside;

    /**
     * @param issuers what a server asks for, so that browsers offer no other certificates
     * @param outside null unless the cluster is moving from an outside authority
     */
    ClusterVerifier(
            ClusterTls tls, ClusterTls.Use use, List<X509Certificate> issuers, @Nullable CertificateVerifier outside) {
        this.outside = outside;
        this.tls = tls;
        this.use = use;
        this.issuers = issuers.toArray(X509Certificate[]::new);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        if (use != ClusterTls.Use.CLIENT_PORT) {
            requireEnrolledVoter(chain[0]);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        if (use == ClusterTls.Use.PEERS) {
            requireEnrolledVoter(chain[0]);
            return;
        }
        if (tls.outsideKeys().contains(HolderKey.fingerprint(chain[0]))) {
            return;
        }
        if (tls.authorities().isEmpty()) {
            throw new CertificateException("this host has not joined yet, so it knows no authority");
        }
        int trusted = 1;
        while (trusted < chain.length && !tls.authorities().contains(HolderKey.fingerprint(chain[trusted]))) {
            trusted++;
        }
        if (trusted == chain.length) {
            throw new CertificateException(OTHER_CLUSTER + ", or is no voter of one that --init has founded");
        }
        validate(List.of(chain).subList(0, trusted), chain[trusted]);
        if (!CertificateNames.dnsNames(chain[0]).contains(ClusterTls.VOTER_NAME)) {
            throw new CertificateException("its certificate is not that of a voter");
        }
    }

    /** Returns the verifier for a peer whose key is not enrolled; null if this one decides. */
    @Nullable
    CertificateVerifier outsideFor(X509Certificate peer) {
        return use == ClusterTls.Use.PEERS && !tls.voters().contains(HolderKey.fingerprint(peer)) ? outside : null;
    }

    private void requireEnrolledVoter(X509Certificate certificate) throws CertificateException {
        if (!tls.voters().contains(HolderKey.fingerprint(certificate))) {
            throw new CertificateException(
                    "the key of " + certificate.getSubjectX500Principal() + " is not that of a voter");
        }
    }

    /** Only the key of the authority is known, so its name is taken from the chain. */
    private static void validate(List<X509Certificate> path, X509Certificate authority) throws CertificateException {
        try {
            TrustAnchor anchor = new TrustAnchor(authority.getSubjectX500Principal(), authority.getPublicKey(), null);
            PKIXParameters parameters = new PKIXParameters(Set.of(anchor));
            parameters.setRevocationEnabled(false);
            parameters.setDate(path.get(0).getNotAfter());
            CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
        } catch (GeneralSecurityException e) {
            throw new CertificateException(
                    "the authority of the cluster has not issued its certificate: " + e.getMessage());
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return issuers.clone();
    }
}

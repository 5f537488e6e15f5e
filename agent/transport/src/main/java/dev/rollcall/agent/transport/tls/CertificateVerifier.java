package dev.rollcall.agent.transport.tls;

import java.net.Socket;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.PKIXReason;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Verifies the other side's certificates with the authorities and revocation list that are current at each handshake. */
final class CertificateVerifier extends X509ExtendedTrustManager {
    private final Supplier<Trust> current;
    private final TlsSettings.Verification verification;

    CertificateVerifier(Supplier<Trust> current, TlsSettings.Verification verification) {
        this.current = current;
        this.verification = verification;
    }

    private interface Check {
        void run(X509ExtendedTrustManager authorities) throws CertificateException;
    }

    private void verify(String side, X509Certificate[] chain, Check check) throws CertificateException {
        Trust trust = current.get();
        if (trust.authorities() instanceof ClusterVerifier ofCluster) {
            CertificateVerifier outside = ofCluster.outsideFor(chain[0]);
            check.run(outside == null ? ofCluster : outside);
            return;
        }
        if (trust.authorities().getAcceptedIssuers().length == 0) {
            throw new CertificateException("no trusted certificate authority is valid now");
        }
        try {
            check.run(trust.authorities());
        } catch (CertificateException e) {
            throw explained(side, chain, e);
        }
        for (X509Certificate certificate : chain) {
            if (trust.revoked().contains(certificate.getSerialNumber())) {
                throw new CertificateException("certificate "
                        + certificate.getSerialNumber().toString(16) + " of "
                        + certificate.getSubjectX500Principal() + " is revoked");
            }
        }
        String name = CertificateNames.commonName(chain[0]);
        if (!verification.allowedNames().isEmpty()
                && (name == null || !verification.allowedNames().contains(name))) {
            throw refused(side, "common name '" + (name == null ? "" : name) + "' is not allowed");
        }
        var hosts = verification.allowedHosts();
        if (!hosts.isEmpty() && hosts.stream().noneMatch(host -> CertificateNames.isValidFor(chain[0], host))) {
            throw refused(
                    side, chain[0].getSubjectX500Principal() + " is valid for none of the allowed hosts " + hosts);
        }
    }

    /** A refusal whose message says more than those of its causes. */
    static final class RefusedException extends CertificateException {
        RefusedException(String message, CertificateException cause) {
            super(message, cause);
        }
    }

    /** The JDK's messages about a chain name neither the certificate nor its authority. */
    private static CertificateException explained(String side, X509Certificate[] chain, CertificateException failure) {
        Throwable cause = failure.getCause();
        if (cause == null) {
            return failure;
        }
        CertPathValidatorException.Reason reason =
                cause instanceof CertPathValidatorException invalid ? invalid.getReason() : BasicReason.UNSPECIFIED;
        String which = side + " certificate of " + chain[0].getSubjectX500Principal();
        if (cause instanceof CertPathBuilderException
                || reason == PKIXReason.NO_TRUST_ANCHOR
                || reason == BasicReason.INVALID_SIGNATURE) {
            return new RefusedException(
                    which + " is signed by an unknown authority, " + chain[chain.length - 1].getIssuerX500Principal()
                            + " (" + cause.getMessage()
                            + "): trust that authority, or use a certificate of a trusted one",
                    failure);
        }
        if (cause.getCause() != null && (reason == BasicReason.EXPIRED || reason == BasicReason.NOT_YET_VALID)) {
            String when = cause.getCause().getMessage();
            return new RefusedException(which + " has expired or is not yet valid: " + when, failure);
        }
        return failure;
    }

    /** Begins like etcd's log, which tools may search. */
    private static CertificateException refused(String side, String why) {
        return new CertificateException(side + " certificate authentication failed: " + why);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        verify("client", chain, authorities -> authorities.checkClientTrusted(chain, authType, engine));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        verify("client", chain, authorities -> authorities.checkClientTrusted(chain, authType, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        verify("client", chain, authorities -> authorities.checkClientTrusted(chain, authType));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        if (verification.servers()) {
            verify("server", chain, authorities -> authorities.checkServerTrusted(chain, authType, engine));
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        if (verification.servers()) {
            verify("server", chain, authorities -> authorities.checkServerTrusted(chain, authType, socket));
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        if (verification.servers()) {
            verify("server", chain, authorities -> authorities.checkServerTrusted(chain, authType));
        }
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return current.get().authorities().getAcceptedIssuers();
    }
}

package dev.rollcall.agent.transport.tls;

import dev.rollcall.registry.platform.runtime.SystemAuthorities;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trusted certificate authorities and revoked certificates.
 *
 * @param authorities those that are valid now. The JDK does not check that
 * @param revoked serial numbers. As in etcd, the issuer is not compared
 * @param end when an authority begins or ceases to be valid
 */
record Trust(X509ExtendedTrustManager authorities, Set<BigInteger> revoked, Instant end) {
    private static final Logger LOG = LoggerFactory.getLogger(Trust.class);

    /**
     * Creates a trust store.
     *
     * @param authorities null for those of the system
     */
    static Trust of(@Nullable List<X509Certificate> authorities, List<X509CRL> lists) throws IOException {
        Set<BigInteger> revoked = new HashSet<>();
        for (X509CRL list : lists) {
            if (list.getRevokedCertificates() != null) {
                list.getRevokedCertificates().forEach(entry -> revoked.add(entry.getSerialNumber()));
            }
        }
        X509ExtendedTrustManager all = manager(authorities);
        List<X509Certificate> valid = new ArrayList<>();
        Instant now = Instant.now();
        Instant end = Instant.MAX;
        for (X509Certificate authority : all.getAcceptedIssuers()) {
            Instant from = authority.getNotBefore().toInstant();
            Instant to = authority.getNotAfter().toInstant();
            if (!now.isBefore(from) && !now.isAfter(to)) {
                valid.add(authority);
            } else if (authorities != null) {
                var subject = authority.getSubjectX500Principal();
                LOG.warn("{} is not trusted now: it is valid from {} to {}", subject, from, to);
            }
            Instant change = now.isBefore(from) ? from : to;
            end = !now.isAfter(change) && change.isBefore(end) ? change : end;
        }
        return new Trust(
                valid.size() == all.getAcceptedIssuers().length ? all : manager(valid), Set.copyOf(revoked), end);
    }

    /** Whether the same authorities are still valid. */
    boolean isCurrent() {
        return !Instant.now().isAfter(end);
    }

    private static X509ExtendedTrustManager manager(@Nullable List<X509Certificate> authorities) throws IOException {
        try {
            TrustManagerFactory factory;
            if (authorities == null) {
                factory = SystemAuthorities.load(LOG::warn);
            } else {
                KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
                store.load(null, null);
                for (X509Certificate authority : authorities) {
                    store.setCertificateEntry("ca-" + store.size(), authority);
                }
                factory = TrustManagerFactory.getInstance("PKIX");
                factory.init(store);
            }
            for (TrustManager manager : factory.getTrustManagers()) {
                if (manager instanceof X509ExtendedTrustManager extended) {
                    return extended;
                }
            }
            throw new IOException("this JVM has no X.509 trust manager");
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}

package dev.rollcall.agent.transport.tls;

import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The names in a certificate. */
public final class CertificateNames {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private CertificateNames() {}

    /** The common name of the subject; null if there is none. */
    public static @Nullable String commonName(X509Certificate certificate) {
        try {
            String name = null;
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                // As in Go, the last one counts if there are several.
                if (part.getType().equalsIgnoreCase("CN")) {
                    name = part.getValue().toString();
                }
            }
            return name == null || name.isEmpty() ? null : name;
        } catch (InvalidNameException e) {
            return null;
        }
    }

    /** Whether the peer has presented a certificate. It is verified, unless the server is {@link TlsCredentials#ofCluster}. */
    public static boolean isCertified(@Nullable SSLSession session) {
        try {
            return session != null && session.getPeerCertificates().length > 0;
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return false;
        }
    }

    /** The DNS names among the subject's alternative names, which may begin with {@code *.}. */
    public static List<String> dnsNames(X509Certificate certificate) {
        return alternativeNames(certificate, DNS_NAME);
    }

    /** The IP addresses among the subject's alternative names. */
    public static List<String> ipAddresses(X509Certificate certificate) {
        return alternativeNames(certificate, IP_ADDRESS);
    }

    /** Whether the certificate is valid for a host name or IP address. */
    public static boolean isValidFor(X509Certificate certificate, String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        if (address != null) {
            return ipAddresses(certificate).stream()
                    .anyMatch(ip -> Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(ip)));
        }
        return dnsNames(certificate).stream().anyMatch(name -> matches(name, host));
    }

    /** Whether a host name matches a name in a certificate; {@code *.} stands for one label. */
    public static boolean matches(String name, String host) {
        String pattern = name.toLowerCase(Locale.ROOT);
        String lower = host.toLowerCase(Locale.ROOT);
        int dot = lower.indexOf('.');
        return pattern.equals(lower)
                || (pattern.startsWith("*.") && dot > 0 && lower.substring(dot).equals(pattern.substring(1)));
    }

    private static List<String> alternativeNames(X509Certificate certificate, int type) {
        try {
            return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .filter(name -> name.get(0).equals(type))
                    .map(name -> name.get(1).toString())
                    .collect(Collectors.toList());
        } catch (CertificateParsingException e) {
            return List.of(); // a name that cannot be read is valid for no host
        }
    }
}

package dev.rollcall.agent.transport.tls;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import org.bouncycastle.asn1.ASN1UTCTime;
import org.bouncycastle.asn1.BERTags;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** Issues certificates with keys on the curve P-256. */
public final class CertificateAuthority {
    private static final String ORGANIZATION = "rollcall";
    private static final int SERIAL_BITS = 127;
    /** Clocks of other hosts may be behind. */
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);

    private final X509Certificate certificate;
    private final PrivateKey key;

    /** A certificate and its key in PEM. */
    public record Issued(String certificate, String key) {}

    /** The time in which a certificate is valid. */
    public record Validity(Instant begin, Instant end) {
        /** From now on, with a margin for the clocks of other hosts. */
        public static Validity of(Duration duration) {
            Instant now = Instant.now();
            return new Validity(now.minus(CLOCK_SKEW), now.plus(duration));
        }
    }

    /** What a certificate is used for. */
    public enum Use {
        SERVER,
        CLIENT,
        /** Both, as members of a cluster connect to each other. */
        PEER;

        private ExtendedKeyUsage purposes() {
            return switch (this) {
                case SERVER -> new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth);
                case CLIENT -> new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth);
                case PEER ->
                    new ExtendedKeyUsage(
                            new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth});
            };
        }
    }

    private CertificateAuthority(X509Certificate certificate, PrivateKey key) {
        this.certificate = certificate;
        this.key = key;
    }

    /** Creates a new authority with a certificate of its own. */
    public static CertificateAuthority create(String name, Validity validity) {
        KeyPair pair = keyPair();
        X500Name subject = subject(name);
        X509v3CertificateBuilder builder = builder(subject, validity, subject, pair.getPublic());
        X509Certificate own = sign(builder, pair.getPrivate(), to -> addAuthority(to, pair.getPublic()));
        return new CertificateAuthority(own, pair.getPrivate());
    }

    private static void addAuthority(X509v3CertificateBuilder builder, PublicKey key)
            throws IOException, GeneralSecurityException {
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        builder.addExtension(
                Extension.subjectKeyIdentifier, false, new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key));
    }

    /** Returns a certificate in PEM for the name and the key of another authority, so that the clients of this one accept that. */
    public String endorse(CertificateAuthority successor) {
        X509Certificate other = successor.certificate;
        Validity validity = new Validity(
                other.getNotBefore().toInstant(), other.getNotAfter().toInstant());
        return certify(successor.name(), other.getPublicKey(), validity, to -> addAuthority(to, other.getPublicKey()));
    }

    private X500Name name() {
        return X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    }

    /**
     * Reads an authority.
     *
     * @throws IOException if the files are invalid or do not belong together
     */
    public static CertificateAuthority read(byte[] certificate, byte[] key) throws IOException {
        KeyEntry entry = KeyEntry.of(certificate, key);
        if (entry.chain().get(0).getBasicConstraints() < 0) {
            throw new IOException("the certificate is not that of a certificate authority");
        }
        return new CertificateAuthority(entry.chain().get(0), entry.key());
    }

    /** Reads what {@link #pem} has returned. The checks of {@link #read} take three times as long as issuing a certificate. */
    public static CertificateAuthority readOwn(byte[] certificate, byte[] key) throws IOException {
        return new CertificateAuthority(Pem.certificates(certificate).get(0), Pem.privateKey(key));
    }

    /** Creates a certificate that no authority has signed, for connections whose servers are not verified. */
    static KeyEntry selfSigned(List<String> hosts, Validity validity) {
        return selfSigned(keyPair(), hosts, validity);
    }

    static KeyEntry selfSigned(KeyPair pair, List<String> hosts, Validity validity) {
        X500Name subject = subject(null);
        X509v3CertificateBuilder builder = builder(subject, validity, subject, pair.getPublic());
        X509Certificate own = sign(builder, pair.getPrivate(), to -> addUse(to, Use.PEER, hosts));
        return new KeyEntry(pair.getPrivate(), List.of(own));
    }

    /** The certificate and key of this authority. */
    public Issued pem() {
        return new Issued(Pem.write(certificate), Pem.write(key));
    }

    /**
     * Issues a certificate.
     *
     * @param commonName name of the user that the certificate stands for; null for none
     * @param hosts names and IP addresses that it is valid for
     */
    public Issued issue(@Nullable String commonName, Use use, List<String> hosts, Validity validity) {
        KeyPair pair = keyPair();
        return new Issued(certify(pair.getPublic(), commonName, use, hosts, validity), Pem.write(pair.getPrivate()));
    }

    /** Like {@link #issue}, for a key that stays with its holder. Returns the certificate in PEM. */
    public String certify(
            PublicKey holder, @Nullable String commonName, Use use, List<String> hosts, Validity validity) {
        return certify(subject(commonName), holder, validity, to -> addUse(to, use, hosts));
    }

    private String certify(X500Name subject, PublicKey holder, Validity validity, Extensions extensions) {
        return Pem.write(sign(builder(name(), validity, subject, holder), key, to -> {
            var keyId = new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(certificate.getPublicKey());
            extensions.addTo(to);
            to.addExtension(Extension.authorityKeyIdentifier, false, keyId);
        }));
    }

    private static void addUse(X509v3CertificateBuilder builder, Use use, List<String> hosts) throws IOException {
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        builder.addExtension(Extension.extendedKeyUsage, false, use.purposes());
        if (!hosts.isEmpty()) {
            GeneralName[] names =
                    hosts.stream().map(CertificateAuthority::alternativeName).toArray(GeneralName[]::new);
            builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        }
    }

    private static GeneralName alternativeName(String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        return address == null
                ? new GeneralName(GeneralName.dNSName, host)
                : new GeneralName(GeneralName.iPAddress, new DEROctetString(address));
    }

    private static X500Name subject(@Nullable String commonName) {
        X500NameBuilder name = new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.O, ORGANIZATION);
        return (commonName == null ? name : name.addRDN(BCStyle.CN, commonName)).build();
    }

    private static X509v3CertificateBuilder builder(
            X500Name issuer, Validity validity, X500Name subject, PublicKey publicKey) {
        return new JcaX509v3CertificateBuilder(
                issuer,
                new BigInteger(SERIAL_BITS, new SecureRandom()).add(BigInteger.ONE),
                time(validity.begin()),
                time(validity.end()),
                subject,
                publicKey);
    }

    /** The constructor for a date loads the JDK's calendars, which takes a native host longer than its handshakes. Source: RFC 5280, 4.1.2.5. */
    private static Time time(Instant instant) {
        OffsetDateTime utc = instant.atOffset(ZoneOffset.UTC);
        if (utc.getYear() < 1950 || utc.getYear() >= 2050) {
            return new Time(Date.from(instant));
        }
        byte[] text = DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'", Locale.ROOT)
                .format(utc)
                .getBytes(StandardCharsets.US_ASCII);
        ByteBuffer der = ByteBuffer.allocate(2 + text.length)
                .put((byte) BERTags.UTC_TIME)
                .put((byte) text.length)
                .put(text);
        return new Time(ASN1UTCTime.getInstance(der.array()));
    }

    static KeyPair keyPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private interface Extensions {
        void addTo(X509v3CertificateBuilder builder) throws IOException, GeneralSecurityException;
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey by, Extensions extensions) {
        try {
            extensions.addTo(builder);
            var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(by);
            return new JcaX509CertificateConverter().getCertificate(builder.build(signer));
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException("the key cannot sign certificates: " + e.getMessage(), e);
        }
    }
}

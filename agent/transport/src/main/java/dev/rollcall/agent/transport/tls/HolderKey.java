package dev.rollcall.agent.transport.tls;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.files.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;

/** The key that a host, an operator or a site enrolls in a cluster. It is on the curve P-256. */
public final class HolderKey {
    private static final ASN1ObjectIdentifier CURVE = SECObjectIdentifiers.secp256r1;

    private final KeyPair pair;

    private HolderKey(KeyPair pair) {
        this.pair = pair;
    }

    public static HolderKey create() {
        return new HolderKey(CertificateAuthority.keyPair());
    }

    /** Reads the result of {@link #pem}. */
    public static HolderKey read(byte[] pem) throws IOException {
        PrivateKey key = Pem.privateKey(pem);
        PublicKey derived = Pem.publicKey(key);
        return new HolderKey(new KeyPair(derived, key));
    }

    public String pem() {
        return Pem.write(pair.getPrivate());
    }

    /** Returns the SubjectPublicKeyInfo. */
    public byte[] publicKey() {
        return pair.getPublic().getEncoded();
    }

    public String fingerprint() {
        return fingerprint(publicKey());
    }

    /** Returns the name under which a SubjectPublicKeyInfo is enrolled. */
    public static String fingerprint(byte[] publicKey) {
        return UserNames.KEY + HexFormat.of().formatHex(Sha256.create().digest(publicKey));
    }

    public static String fingerprint(Certificate certificate) {
        return fingerprint(certificate.getPublicKey().getEncoded());
    }

    /** Returns the SHA-256 in a fingerprint. */
    public static ByteString hash(String fingerprint) {
        return ByteString.copyFrom(HexFormat.of().parseHex(fingerprint.substring(UserNames.KEY.length())));
    }

    /** Returns the fingerprints of the keys in certificates. */
    public static List<String> fingerprints(String pem) throws IOException {
        return Pem.certificates(pem.getBytes(StandardCharsets.US_ASCII)).stream()
                .map(HolderKey::fingerprint)
                .toList();
    }

    /** Reads the result of {@link #publicKey}, or throws for any other bytes. */
    public static PublicKey parsePublic(byte[] encoded) throws IOException {
        try {
            PublicKey key = KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(encoded));
            if (!Arrays.equals(key.getEncoded(), encoded)
                    || !CURVE.equals(SubjectPublicKeyInfo.getInstance(encoded)
                            .getAlgorithm()
                            .getParameters())) {
                throw new IOException("it is not on the curve P-256");
            }
            return key;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("it is no EC key", e);
        }
    }

    /** Returns this key with a chain in PEM. Without one, it gets a certificate that it has signed itself. */
    KeyEntry with(String chain) throws IOException {
        return chain.isEmpty()
                ? CertificateAuthority.selfSigned(
                        pair, List.of(), CertificateAuthority.Validity.of(Duration.ofDays(365)))
                : new KeyEntry(pair.getPrivate(), Pem.certificates(chain.getBytes(StandardCharsets.US_ASCII)));
    }
}

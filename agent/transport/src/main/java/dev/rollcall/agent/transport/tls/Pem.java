package dev.rollcall.agent.transport.tls;

import dev.rollcall.client.syntax.PemBlocks;
import dev.rollcall.registry.platform.settings.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.math.ec.ECPoint;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/** Reads and writes PEM. Other objects and text in the same file are ignored, as in etcd. */
public final class Pem {
    private static final byte DER_SEQUENCE = 0x30;

    private Pem() {}

    private interface Reader<T> {
        T read(byte[] content) throws IOException, GeneralSecurityException;
    }

    /** All certificates; at least one. */
    static List<X509Certificate> certificates(byte[] content) throws IOException {
        return parse(content, pem -> PemBlocks.certificates(text(pem)));
    }

    /**
     * The first private key, in the format of PKCS#1, PKCS#8 or SEC 1 (EC).
     *
     * @throws IOException if there is none, with a text for the operator
     */
    public static PrivateKey privateKey(byte[] content) throws IOException {
        return parse(content, pem -> {
            for (Object object : objects(pem)) {
                if (object instanceof PrivateKeyInfo key) {
                    return new JcaPEMKeyConverter().getPrivateKey(key);
                }
                if (object instanceof PEMKeyPair pair) {
                    return new JcaPEMKeyConverter().getPrivateKey(pair.getPrivateKeyInfo());
                }
                if (object instanceof PEMEncryptedKeyPair || object instanceof PKCS8EncryptedPrivateKeyInfo) {
                    throw new IOException(
                            "the private key is encrypted: decrypt it first, for example with openssl pkey");
                }
            }
            throw new IOException(
                    "there is no PEM private key in it (-----BEGIN PRIVATE KEY----- at the start of a line)");
        });
    }

    /**
     * The first public key, or that of the first certificate.
     *
     * @throws IOException if there is none, with a text for the operator
     */
    public static PublicKey publicKey(byte[] content) throws IOException {
        return parse(content, pem -> {
            for (Object object : objects(pem)) {
                if (object instanceof SubjectPublicKeyInfo key) {
                    return new JcaPEMKeyConverter().getPublicKey(key);
                }
                if (object instanceof X509CertificateHolder certificate) {
                    return new JcaPEMKeyConverter().getPublicKey(certificate.getSubjectPublicKeyInfo());
                }
            }
            throw new IOException(
                    "there is no PEM public key in it (-----BEGIN PUBLIC KEY----- at the start of a line)");
        });
    }

    /** The public key that belongs to a private key of RSA, elliptic curves or Ed25519. */
    public static PublicKey publicKey(PrivateKey key) throws IOException {
        return parse(key.getEncoded(), encoded -> {
            AsymmetricKeyParameter parameters = PrivateKeyFactory.createKey(encoded);
            AsymmetricKeyParameter result;
            if (parameters instanceof RSAPrivateCrtKeyParameters rsa) {
                result = new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
            } else if (parameters instanceof ECPrivateKeyParameters ec) {
                ECPoint point = new FixedPointCombMultiplier()
                        .multiply(ec.getParameters().getG(), ec.getD());
                result = new ECPublicKeyParameters(point, ec.getParameters());
            } else if (parameters instanceof Ed25519PrivateKeyParameters ed) {
                result = ed.generatePublicKey();
            } else {
                throw new IOException("the key is of an unsupported type, " + key.getAlgorithm());
            }
            return new JcaPEMKeyConverter()
                    .getPublicKey(SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(result));
        });
    }

    /** All revocation lists, in PEM or DER; at least one. */
    static List<X509CRL> revocationLists(byte[] content) throws IOException {
        return parse(content, encoded -> {
            boolean isDer = encoded.length > 0 && encoded[0] == DER_SEQUENCE;
            List<X509CRL> lists = new ArrayList<>();
            for (byte[] der : isDer ? List.of(encoded) : PemBlocks.of("X509 CRL", text(encoded))) {
                CertificateFactory.getInstance("X.509")
                        .generateCRLs(new ByteArrayInputStream(der))
                        .forEach(list -> lists.add((X509CRL) list));
            }
            if (lists.isEmpty()) {
                throw new IOException("there is no revocation list in it");
            }
            return lists;
        });
    }

    static String write(X509Certificate certificate) {
        try {
            return write("CERTIFICATE", certificate.getEncoded());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    static String write(PrivateKey key) {
        return write("PRIVATE KEY", key.getEncoded());
    }

    static String write(String type, byte[] content) {
        StringWriter text = new StringWriter();
        try (PemWriter out = new PemWriter(text)) {
            out.writeObject(new PemObject(type, content));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    private static List<Object> objects(byte[] content) throws IOException {
        List<Object> objects = new ArrayList<>();
        try (PEMParser parser = new PEMParser(new StringReader(text(content)))) {
            for (Object next = parser.readObject(); next != null; next = parser.readObject()) {
                objects.add(next);
            }
        }
        return objects;
    }

    private static String text(byte[] content) throws IOException {
        return TextFile.decode("it", content);
    }

    /** Invalid content can cause any exception in the parsers. */
    private static <T> T parse(byte[] content, Reader<T> reader) throws IOException {
        try {
            return reader.read(content);
        } catch (GeneralSecurityException | RuntimeException e) {
            throw new IOException(String.valueOf(e.getMessage()), e);
        }
    }
}

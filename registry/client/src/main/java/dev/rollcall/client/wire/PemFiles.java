package dev.rollcall.client.wire;

import dev.rollcall.client.syntax.PemBlocks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The certificates of a client, in PEM.
 *
 * @param ca null to trust what the JVM trusts
 * @param key without a password, as PKCS #8, PKCS #1 (RSA) or SEC 1 (EC)
 */
public record PemFiles(
        @Nullable Path ca,
        @Nullable Path certificate,
        @Nullable Path key) {
    private static final Pattern KEY = Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([^-]+)-----END");
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;

    /** Returns a text that changes when a file does. */
    String content() throws GeneralSecurityException {
        return read(ca) + read(certificate) + read(key);
    }

    SSLContext context() throws GeneralSecurityException, IOException {
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        KeyStore authorities = ca == null ? null : emptyStore();
        if (authorities != null) {
            for (Certificate authority : certificates(ca)) {
                authorities.setCertificateEntry("ca-" + authorities.size(), authority);
            }
        }
        trust.init(authorities);

        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        KeyStore own = emptyStore();
        if (certificate != null) {
            Certificate[] chain = certificates(certificate);
            own.setKeyEntry("client", privateKey(chain[0].getPublicKey()), new char[0], chain);
        }
        keys.init(own, new char[0]);

        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }

    private static Certificate[] certificates(@Nullable Path file) throws GeneralSecurityException {
        try {
            return PemBlocks.certificates(read(file)).toArray(Certificate[]::new);
        } catch (CertificateException e) {
            throw new GeneralSecurityException(file + ": " + e.getMessage());
        }
    }

    private PrivateKey privateKey(PublicKey certified) throws GeneralSecurityException {
        Matcher block = KEY.matcher(read(key));
        if (!block.find()) {
            throw new GeneralSecurityException(key + " has no private key in PEM without a password");
        }
        try {
            byte[] der = Base64.getMimeDecoder().decode(block.group(2));
            byte[] pkcs8 = block.group(1) == null ? der : toPkcs8(der, certified.getEncoded());
            return KeyFactory.getInstance(certified.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new GeneralSecurityException(key + " is damaged, or not the key of " + certificate);
        }
    }

    /** PKCS #8 is the version 0, the algorithm and the bare key (RFC 5208). An encoded public key begins with that algorithm. */
    private static byte[] toPkcs8(byte[] bareKey, byte[] publicKey) {
        int algorithm = publicKey[1] < 0 ? 2 + (publicKey[1] & 0x7f) : 2;
        ByteArrayOutputStream fields = new ByteArrayOutputStream();
        fields.writeBytes(new byte[] {2, 1, 0});
        fields.write(publicKey, algorithm, 2 + publicKey[algorithm + 1]);
        fields.writeBytes(der(OCTET_STRING, bareKey));
        return der(SEQUENCE, fields.toByteArray());
    }

    private static byte[] der(int tag, byte[] content) {
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        value.write(tag);
        if (content.length > 0xff) {
            value.write(0x82);
            value.write(content.length >> 8);
        } else if (content.length > 0x7f) {
            value.write(0x81);
        }
        value.write(content.length);
        value.writeBytes(content);
        return value.toByteArray();
    }

    /** Returns the text of a file; empty without a file. */
    public static String read(@Nullable Path file) throws GeneralSecurityException {
        try {
            String text = file == null ? "" : Files.readString(file, StandardCharsets.ISO_8859_1);
            if (text.indexOf('\0') >= 0) {
                throw new GeneralSecurityException(file + " is not PEM in UTF-8: convert it from UTF-16 or DER");
            }
            return text;
        } catch (NoSuchFileException e) {
            throw new GeneralSecurityException(file + " does not exist");
        } catch (IOException e) {
            throw new GeneralSecurityException(file + " cannot be read: " + e);
        }
    }
}

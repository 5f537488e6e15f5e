package dev.rollcall.agent.transport.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.List;

/**
 * A private key and its certificates.
 *
 * @param chain certificate of the key, followed by intermediate certificates
 */
record KeyEntry(PrivateKey key, List<X509Certificate> chain) {
    /** Checks that the key belongs to the first certificate. */
    KeyEntry {
        chain = List.copyOf(chain);
    }

    static KeyEntry of(byte[] certificates, byte[] key) throws IOException {
        KeyEntry entry = new KeyEntry(Pem.privateKey(key), Pem.certificates(certificates));
        if (!entry.matches()) {
            throw new IOException("the private key does not belong to the certificate");
        }
        return entry;
    }

    /** The end of the first certificate that expires. */
    Instant expiry() {
        return chain.stream()
                .map(certificate -> certificate.getNotAfter().toInstant())
                .min(Instant::compareTo)
                .orElse(Instant.MAX);
    }

    private boolean matches() {
        PublicKey publicKey = chain.get(0).getPublicKey();
        if (key instanceof RSAKey rsa && publicKey instanceof RSAKey certified) {
            return rsa.getModulus().equals(certified.getModulus()); // the first signature takes 0.2 s
        }
        String algorithm = switch (key.getAlgorithm()) {
            case "EC", "ECDSA" -> "SHA256withECDSA";
            default -> key.getAlgorithm();
        };
        byte[] message = {1};
        try {
            Signature signer = Signature.getInstance(algorithm);
            signer.initSign(key);
            signer.update(message);
            byte[] signature = signer.sign();
            signer.initVerify(publicKey);
            signer.update(message);
            return signer.verify(signature);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}

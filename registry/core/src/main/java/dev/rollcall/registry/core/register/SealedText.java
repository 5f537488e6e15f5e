package dev.rollcall.registry.core.register;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts one text for one receiver, with X25519 and AES-GCM. Outputs of checks pass through the instance record, which every
 * reader of the service sees, but they are for its owners. An object is the key pair of a receiver.
 */
final class SealedText {
    private static final String CURVE = "X25519";
    private static final int TAG_BITS = 128;
    private static final int NONCE_BYTES = 12;

    private final KeyPair keys;

    SealedText() {
        try {
            keys = KeyPairGenerator.getInstance(CURVE).generateKeyPair();
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JVM lacks " + CURVE, missing);
        }
    }

    String publicKey() {
        return Base64.getEncoder().encodeToString(keys.getPublic().getEncoded());
    }

    /** Returns a text for {@link #open}; empty if the key is not valid. */
    static String seal(String text, String publicKey) {
        SealedText sender = new SealedText();
        try {
            byte[] sealed =
                    sender.cipher(Cipher.ENCRYPT_MODE, publicKey).doFinal(text.getBytes(StandardCharsets.UTF_8));
            return sender.publicKey() + " " + Base64.getEncoder().encodeToString(sealed);
        } catch (GeneralSecurityException | IllegalArgumentException invalid) {
            return "";
        }
    }

    /** @throws GeneralSecurityException if the text was not sealed for this receiver */
    String open(String sealed) throws GeneralSecurityException {
        int space = sealed.indexOf(' ');
        try {
            Cipher cipher = cipher(Cipher.DECRYPT_MODE, sealed.substring(0, Math.max(0, space)));
            return new String(
                    cipher.doFinal(Base64.getDecoder().decode(sealed.substring(space + 1))), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException noBase64) {
            throw new GeneralSecurityException(noBase64);
        }
    }

    private Cipher cipher(int mode, String otherKey) throws GeneralSecurityException {
        KeyAgreement agreement = KeyAgreement.getInstance(CURVE);
        agreement.init(keys.getPrivate());
        var encoded = new X509EncodedKeySpec(Base64.getDecoder().decode(otherKey));
        agreement.doPhase(KeyFactory.getInstance(CURVE).generatePublic(encoded), true);
        byte[] key = MessageDigest.getInstance("SHA-256").digest(agreement.generateSecret());
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        // Each key encrypts one text, so the nonce may be constant.
        cipher.init(mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(TAG_BITS, new byte[NONCE_BYTES]));
        return cipher;
    }
}

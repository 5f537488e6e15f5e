package dev.rollcall.registry.core.checks;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Validates PEM files of certificate authorities. */
public final class CaCertificates {
    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");

    private CaCertificates() {}

    /**
     * Parses all certificates of a PEM file. Text between certificates is ignored.
     *
     * @throws CertificateException if the file has no certificate or one cannot be parsed; the message says which
     */
    public static void require(byte[] pem) throws CertificateException {
        Matcher blocks = CERTIFICATE.matcher(new String(pem, StandardCharsets.ISO_8859_1));
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        int count = 0;
        while (blocks.find()) {
            count++;
            try {
                factory.generateCertificate(
                        new ByteArrayInputStream(blocks.group().getBytes(StandardCharsets.ISO_8859_1)));
            } catch (CertificateException e) {
                throw new CertificateException("certificate " + count + " cannot be read: " + e.getMessage(), e);
            }
        }
        if (count == 0) {
            throw new CertificateException("there is no PEM certificate in it (-----BEGIN CERTIFICATE-----)");
        }
    }
}

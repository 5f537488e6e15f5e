package dev.rollcall.client.syntax;

import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the blocks of one type in a PEM text, and ignores all other text. */
public final class PemBlocks {
    private PemBlocks() {}

    /**
     * Returns the DER of each block.
     *
     * @param type such as {@code X509 CRL}
     * @throws CertificateException if there is none, or if one is incomplete, because a file is never used in part
     */
    public static List<byte[]> of(String type, String text) throws CertificateException {
        String begin = "-----BEGIN " + type + "-----";
        String end = "-----END " + type + "-----";
        List<byte[]> blocks = new ArrayList<>();
        for (Matcher block = Pattern.compile(begin + "([^-]+)" + end).matcher(text); block.find(); ) {
            try {
                blocks.add(Base64.getMimeDecoder().decode(block.group(1)));
            } catch (IllegalArgumentException e) {
                throw new CertificateException("block " + (blocks.size() + 1) + " is damaged: it is not Base64");
            }
        }
        if (Pattern.compile("(BEGIN|END) " + type + "-").matcher(text).results().count() != 2L * blocks.size()) {
            throw new CertificateException(
                    "it is incomplete: a line " + begin + " or " + end + " is missing or damaged");
        }
        if (blocks.isEmpty()) {
            throw new CertificateException(
                    "there is no PEM " + type.toLowerCase(Locale.ROOT) + " in it (" + begin + ")");
        }
        return blocks;
    }

    /** Returns all certificates; at least one. */
    public static List<X509Certificate> certificates(String text) throws CertificateException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> certificates = new ArrayList<>();
        for (byte[] der : of("CERTIFICATE", text)) {
            try {
                certificates.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der)));
            } catch (CertificateException e) {
                throw new CertificateException(
                        "certificate " + (certificates.size() + 1) + " cannot be read: " + e.getMessage(), e);
            }
        }
        return certificates;
    }
}

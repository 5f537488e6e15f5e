package dev.rollcall.registry.model;

import dev.rollcall.storage.files.Sha256;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Short ids of certificate authorities, which predict whether a handshake finds a trusted one. They serve diagnosis, and verify
 * nothing. An id has a hash of the name and, after a colon, the start of the key identifier if the certificate has one.
 */
public final class AuthorityIds {
    /** A longer list counts as unknown. */
    static final int MAX = 16;

    private static final Pattern ID = Pattern.compile("[0-9a-f]{8}:[0-9a-f]{0,16}");
    private static final String SUBJECT_KEY_IDENTIFIER = "2.5.29.14";
    private static final String AUTHORITY_KEY_IDENTIFIER = "2.5.29.35";
    private static final int NAME_BYTES = 4;
    private static final int KEY_BYTES = 8;

    private static final int OCTET_STRING = 0x04;
    private static final int SEQUENCE = 0x30;
    private static final int FIRST_FIELD = 0x80;

    private AuthorityIds() {}

    /** Returns the ids of trusted certificates; empty if they are too many. */
    public static List<String> ofTrusted(List<X509Certificate> authorities) {
        return bounded(authorities.stream().map(AuthorityIds::subject));
    }

    /** Returns the ids that make a chain trusted: those of its issuers, and that of its first certificate, which can be pinned. */
    public static List<String> ofChain(List<X509Certificate> chain) {
        return bounded(Stream.concat(
                chain.stream().limit(1).map(AuthorityIds::subject),
                chain.stream().map(AuthorityIds::issuer)));
    }

    /** Whether a chain leads to none of the trusted authorities. False if one of the lists is unknown, that is empty. */
    public static boolean refuses(List<String> trusted, List<String> chain) {
        return !trusted.isEmpty()
                && !chain.isEmpty()
                && trusted.stream()
                        .noneMatch(one -> chain.stream().anyMatch(id -> id.startsWith(one) || one.startsWith(id)));
    }

    /** Returns a list that another agent has reported; empty unless it is valid. */
    static List<String> checked(List<String> ids) {
        return ids.stream().allMatch(ID.asMatchPredicate()) ? bounded(ids.stream()) : List.of();
    }

    private static List<String> bounded(Stream<String> ids) {
        List<String> all = ids.distinct().sorted().toList();
        return all.size() > MAX ? List.of() : all;
    }

    private static String subject(X509Certificate certificate) {
        byte[] extension = certificate.getExtensionValue(SUBJECT_KEY_IDENTIFIER);
        return name(certificate.getSubjectX500Principal()) + keyId(extension, OCTET_STRING, OCTET_STRING);
    }

    private static String issuer(X509Certificate certificate) {
        byte[] extension = certificate.getExtensionValue(AUTHORITY_KEY_IDENTIFIER);
        return name(certificate.getIssuerX500Principal()) + keyId(extension, OCTET_STRING, SEQUENCE, FIRST_FIELD);
    }

    private static String name(X500Principal name) {
        byte[] canonical = name.getName(X500Principal.CANONICAL).getBytes(StandardCharsets.UTF_8);
        return HexFormat.of().formatHex(Sha256.create().digest(canonical), 0, NAME_BYTES) + ":";
    }

    /** Returns the start of the value inside nested DER elements with these tags; empty if there is none. */
    private static String keyId(byte @Nullable [] der, int... tags) {
        if (der == null) {
            return "";
        }
        int at = 0;
        int length = 0;
        for (int tag : tags) {
            if (at + 2 > der.length || Byte.toUnsignedInt(der[at]) != tag) {
                return "";
            }
            // A negative byte has the number of length bytes that follow it.
            length = der[at + 1];
            at += 2 + (length < 0 ? length & 0x7f : 0);
        }
        int end = at + Math.min(length, KEY_BYTES);
        return length < 0 || end > der.length ? "" : HexFormat.of().formatHex(der, at, end);
    }
}

package dev.rollcall.agent.transport.tls;

import dev.rollcall.storage.files.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.jspecify.annotations.Nullable;

/**
 * Short ids of certificate authorities, which predict whether a handshake finds a trusted one. They serve diagnosis, and verify
 * nothing. An id has a hash of the name and, after a colon, the start of the key identifier if the certificate has one.
 */
public final class AuthorityIds {
    private static final int NAME_BYTES = 4;
    private static final int KEY_BYTES = 8;

    private AuthorityIds() {}

    /** Returns the ids of trusted certificates. */
    public static List<String> ofTrusted(List<X509Certificate> authorities) {
        return sorted(authorities.stream().map(AuthorityIds::subject));
    }

    /** Returns the ids that make a chain trusted: those of its issuers, and that of its first certificate, which can be pinned. */
    public static List<String> ofChain(List<X509Certificate> chain) {
        return sorted(Stream.concat(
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

    private static List<String> sorted(Stream<String> ids) {
        return ids.distinct().sorted().toList();
    }

    private static String subject(X509Certificate certificate) {
        return name(certificate.getSubjectX500Principal())
                + keyId(
                        certificate,
                        Extension.subjectKeyIdentifier,
                        value -> SubjectKeyIdentifier.getInstance(value).getKeyIdentifier());
    }

    private static String issuer(X509Certificate certificate) {
        return name(certificate.getIssuerX500Principal())
                + keyId(
                        certificate,
                        Extension.authorityKeyIdentifier,
                        value -> AuthorityKeyIdentifier.getInstance(value).getKeyIdentifierOctets());
    }

    private static String name(X500Principal name) {
        byte[] canonical = name.getName(X500Principal.CANONICAL).getBytes(StandardCharsets.UTF_8);
        return HexFormat.of().formatHex(Sha256.create().digest(canonical), 0, NAME_BYTES) + ":";
    }

    /** Returns the start of the key identifier in an extension; empty if it has none, or is malformed. */
    private static String keyId(
            X509Certificate certificate,
            ASN1ObjectIdentifier extension,
            Function<ASN1Primitive, byte @Nullable []> reader) {
        byte[] value = certificate.getExtensionValue(extension.getId());
        try {
            byte[] id = value == null ? null : reader.apply(JcaX509ExtensionUtils.parseExtensionValue(value));
            return id == null ? "" : HexFormat.of().formatHex(id, 0, Math.min(id.length, KEY_BYTES));
        } catch (IOException | IllegalArgumentException | IllegalStateException malformed) {
            return "";
        }
    }
}

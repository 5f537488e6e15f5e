package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.tls.CertificateAuthority;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.storage.api.AuthorityRecord;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Holding;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.auth.TrustState;
import java.io.IOException;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates the authorities of a cluster and the certificates of its holders. All methods take milliseconds of processor time. */
final class Issuer {
    static final long DEFAULT_SECONDS = TimeUnit.DAYS.toSeconds(30);

    private static final long MIN_SECONDS = 5;
    private static final long MAX_SECONDS = TimeUnit.DAYS.toSeconds(365);

    /** An ephemeral host is forgotten when its certificate has expired. */
    private static final long EPHEMERAL_SECONDS = TimeUnit.MINUTES.toSeconds(15);

    private static final Duration AUTHORITY_LIFE = Duration.ofDays(30 * 365);
    private static final Duration AUTHORITY_MARGIN = Duration.ofDays(365);
    private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,252}");
    private static final int HOSTS_MAX = 64;

    /** Source: RFC 5280, ub-common-name. */
    private static final int COMMON_NAME_MAX = 64;

    private Issuer() {}

    /** Returns the life of certificates that a request names, or the given one if it names none. */
    static long life(long seconds, long otherwise) {
        if (seconds != 0 && (seconds < MIN_SECONDS || seconds > MAX_SECONDS)) {
            throw TrustErrors.refusal("the life of certificates is out of range: use 5s to 365d");
        }
        return seconds == 0 ? otherwise : seconds;
    }

    static long lifeMs(AuthorityRecord authority, boolean ephemeral) {
        long seconds = authority.getCertificateSeconds();
        return TimeUnit.SECONDS.toMillis(ephemeral ? Math.min(seconds, EPHEMERAL_SECONDS) : seconds);
    }

    /** @param previous signs the new authority; null for the first */
    static AuthorityRecord authority(
            @Nullable AuthorityRecord previous, long cluster, long certificateSeconds, long nowMs) {
        int number = previous == null ? 1 : previous.getNumber() + 1;
        Instant now = Instant.ofEpochMilli(nowMs);
        CertificateAuthority created = CertificateAuthority.create(
                "rollcall " + HexFormat.of().toHexDigits(cluster) + " authority " + number,
                new CertificateAuthority.Validity(now.minus(AUTHORITY_MARGIN), now.plus(AUTHORITY_LIFE)));
        return AuthorityRecord.newBuilder()
                .setNumber(number)
                .setCertificate(created.pem().certificate())
                .setKey(created.pem().key())
                .setSuccession(previous == null ? "" : signer(previous).endorse(created))
                .setCluster(cluster)
                .setCertificateSeconds(certificateSeconds)
                .build();
    }

    private static CertificateAuthority signer(AuthorityRecord authority) {
        try {
            return CertificateAuthority.readOwn(
                    authority.getCertificateBytes().toByteArray(),
                    authority.getKeyBytes().toByteArray());
        } catch (IOException e) {
            throw new IllegalStateException("the stored authority cannot be read", e);
        }
    }

    /** Returns the key in a request, or throws an error for the caller. */
    static PublicKey publicKey(ByteString encoded) {
        try {
            return HolderKey.parsePublic(encoded.toByteArray());
        } catch (IOException e) {
            throw TrustErrors.refusal("the public key is not valid: " + e.getMessage());
        }
    }

    /**
     * Returns a certificate in PEM, followed by the chain through all authorities. Only a voter chooses its names: any other host
     * could pass for a voter with them.
     */
    static String chain(TrustState trust, Enrollment holder, Holding holding, List<String> claimed) {
        AuthorityRecord current = trust.current();
        long lifeMs = lifeMs(current, holder.getEphemeral());
        Instant end = Instant.ofEpochMilli(holding.getExpiresMs());
        // The margin is for other programs whose clocks are behind.
        var validity = new CertificateAuthority.Validity(end.minusMillis(lifeMs + lifeMs / 10), end);
        Stream<String> own = switch (holder.getKind()) {
            case VOTER ->
                Stream.concat(Stream.of(ClusterTls.VOTER_NAME), claimed.stream().limit(HOSTS_MAX));
            default -> Stream.of(holding.getAddress());
        };
        boolean serves = holder.getKind() == HolderKind.VOTER || holder.getKind() == HolderKind.HOST;
        List<String> hosts = Stream.concat(own, LOOPBACK.stream())
                .filter(host -> serves
                        && (HostAddress.address(host) != null
                                || HOST.matcher(host).matches()))
                .distinct()
                .toList();
        var use = serves ? CertificateAuthority.Use.PEER : CertificateAuthority.Use.CLIENT;
        // The name is only for people who read the certificate.
        String name = holder.getUsers(0)
                .substring(0, Math.min(COMMON_NAME_MAX, holder.getUsers(0).length()));
        StringBuilder chain = new StringBuilder(
                signer(current).certify(publicKey(holder.getPublicKey()), name, use, hosts, validity));
        for (AuthorityRecord each : trust.authorities().descendingMap().values()) {
            chain.append(
                    each.getNumber() == trust.authorities().firstKey() ? each.getCertificate() : each.getSuccession());
        }
        return chain.toString();
    }

    /** Returns what an invitation knows of an authority. */
    static ByteString hash(AuthorityRecord authority) {
        try {
            return HolderKey.hash(
                    HolderKey.fingerprints(authority.getCertificate()).get(0));
        } catch (IOException e) {
            throw new IllegalStateException("the stored authority cannot be read", e);
        }
    }
}

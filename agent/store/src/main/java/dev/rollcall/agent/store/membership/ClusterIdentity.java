package dev.rollcall.agent.store.membership;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/** Computes member and cluster ids from the flags of the first start, as etcd does. All members compute the same ids. */
public final class ClusterIdentity {
    private ClusterIdentity() {}

    /**
     * First 8 bytes of SHA-1 over the sorted peer URLs, in lower case because host names ignore case, and the token;
     * never 0. See {@code server/etcdserver/api/membership/member.go} in etcd.
     */
    public static long memberId(List<String> peerUrls, String token) {
        MessageDigest sha = sha1();
        peerUrls.stream()
                .map(url -> url.toLowerCase(Locale.ROOT))
                .sorted()
                .forEach(url -> sha.update(url.getBytes(StandardCharsets.UTF_8)));
        sha.update(token.getBytes(StandardCharsets.UTF_8));
        return firstLong(sha);
    }

    /** First 8 bytes of SHA-1 over the sorted ids of the initial members, which depend on the token; never 0. */
    public static long clusterId(Collection<Long> memberIds) {
        MessageDigest sha = sha1();
        memberIds.stream()
                .sorted(Long::compareUnsigned)
                .forEach(id -> sha.update(ByteBuffer.allocate(8).putLong(0, id)));
        return firstLong(sha);
    }

    private static long firstLong(MessageDigest sha) {
        long id = ByteBuffer.wrap(sha.digest()).getLong();
        return id == 0 ? 1 : id;
    }

    private static MessageDigest sha1() {
        try {
            return MessageDigest.getInstance("SHA-1");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-1 is missing in this Java runtime", e);
        }
    }
}

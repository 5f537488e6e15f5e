package dev.rollcall.agent.transport.tls;

import java.io.IOException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The TLS of one holder in a cluster that has an authority of its own.
 *
 * @param chain of the key, in PEM; empty before it is enrolled
 * @param authorities fingerprints of the trusted authorities
 * @param voters fingerprints of the voters
 * @param outsideKeys fingerprints of the certificates that voters still have from an outside authority
 * @param allMembersEnrolled false while some members accept only certificates of an outside authority
 */
public record ClusterTls(
        HolderKey key,
        String chain,
        Set<String> authorities,
        Set<String> voters,
        Set<String> outsideKeys,
        boolean allMembersEnrolled) {
    /** Only the certificates of voters have this name. Their addresses change, so clients verify it instead. */
    public static final String VOTER_NAME = "voter.rollcall.invalid";

    /** What a connection is for. */
    public enum Use {
        /** Opened to the client port of a voter. */
        TO_VOTERS,
        /** Accepted at a client port. The store decides what the key of the client may do. */
        CLIENT_PORT,
        /** Between two voters. */
        PEERS
    }

    /** Returns the TLS of a voter that accepts only the keys of the voters that it knows, and no authority. */
    public ClusterTls ofKnownVoters() {
        Set<String> known = Stream.concat(voters.stream(), outsideKeys.stream()).collect(Collectors.toSet());
        return new ClusterTls(key, chain, Set.of(), voters, known, allMembersEnrolled);
    }

    /** Returns the TLS of a holder that trusts these authorities, given in PEM, and is no voter. */
    public static ClusterTls trusting(HolderKey key, String authorities) throws IOException {
        return new ClusterTls(key, "", Set.copyOf(HolderKey.fingerprints(authorities)), Set.of(), Set.of(), true);
    }
}

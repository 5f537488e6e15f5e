package dev.rollcall.agent.store.peer.message;

import org.jspecify.annotations.Nullable;

/** Type of a frame. The codes are part of the wire format. */
public enum FrameType {
    /**
     * First frame from the connecting side: {@code HandshakeMessage}. Later frames of this type are empty and measure
     * the round-trip time; the response to each is an empty {@link #ACCEPTED}.
     */
    HANDSHAKE(1),
    /** Response to {@link #HANDSHAKE}: the receiver's own {@code HandshakeMessage}. */
    ACCEPTED(2),
    /**
     * Error response, instead of {@link #ACCEPTED} or {@link #CLUSTER_INFO}: {@code Refusal}. The connection is closed
     * after it.
     */
    REFUSED(3),
    /** A consensus message. */
    RAFT(4),
    /** A command for the leader: {@link Forward}. */
    FORWARD(5),
    /** The receiver did not propose the command: {@link ForwardRefusal}. */
    FORWARD_REFUSED(6),
    /** Lease requests for the leader: {@link LeaseRenewalBatch}. */
    LEASE_RENEWALS(7),
    /** Result of {@link #LEASE_RENEWALS}: {@link LeaseRenewalResult}. */
    LEASE_RENEWAL_RESULT(8),
    /** First frame from a process that wants to join the cluster: {@code ClusterInfoRequest}. */
    CLUSTER_INFO_REQUEST(9),
    /** Response to {@link #CLUSTER_INFO_REQUEST}: {@code ClusterInfo}. The connection is closed after it. */
    CLUSTER_INFO(10),
    /**
     * One piece of a payload that exceeds the frame limit: type of the whole payload, 1 for the last piece else 0,
     * data.
     */
    PIECE(11),
    /** Current peer URLs of another member: {@code PeerLocation}. */
    PEER_LOCATION(12);

    private final int code;

    FrameType(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    /** The type with this code, null if this version does not know it. */
    public static @Nullable FrameType of(int code) {
        for (FrameType type : values()) {
            if (type.code == code) {
                return type;
            }
        }
        return null;
    }
}

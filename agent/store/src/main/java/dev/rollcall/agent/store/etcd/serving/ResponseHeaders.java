package dev.rollcall.agent.store.etcd.serving;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.storage.api.ResponseHeader;
import java.io.IOException;

/** Adds this member's header to responses. Any thread. */
public record ResponseHeaders(MemberInfo info) {
    /** Field number of the header in every response message. */
    private static final int HEADER_FIELD = 1;

    /** Creates a header with this store revision. */
    public ResponseHeader at(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(info.clusterId())
                .setMemberId(info.memberId())
                .setRevision(revision)
                .setRaftTerm(info.soft().term())
                .build();
    }

    /**
     * Encodes {@code body}, a response without a header, with a header for this revision.
     *
     * <p>The header is written before the encoded body. That is the same message on the wire and saves a second copy of
     * a large response.
     */
    public byte[] response(long revision, MessageLite body) {
        return response(at(revision), body);
    }

    /** Encodes {@code body}, a response without a header, with this header. */
    public static byte[] response(ResponseHeader header, MessageLite body) {
        int headerBytes = CodedOutputStream.computeMessageSize(HEADER_FIELD, header);
        byte[] bytes = new byte[headerBytes + body.getSerializedSize()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeMessage(HEADER_FIELD, header);
            body.writeTo(out);
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new IllegalStateException("encoded message does not have its computed size", e);
        }
        return bytes;
    }
}

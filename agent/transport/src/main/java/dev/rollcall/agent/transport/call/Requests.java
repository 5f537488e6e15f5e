package dev.rollcall.agent.transport.call;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;

/** Parses request messages. */
public final class Requests {

    private Requests() {}

    /**
     * Parses a message.
     *
     * @throws EtcdException with the error text of the gRPC libraries if the bytes are invalid
     */
    public static <T extends MessageLite> T parse(Parser<T> parser, byte[] bytes) {
        try {
            // Byte strings in the message share this array.
            CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
            in.enableAliasing(true);
            T message = parser.parseFrom(in);
            in.checkLastTagWas(0);
            return message;
        } catch (InvalidProtocolBufferException e) {
            throw new EtcdException(
                    GrpcStatus.INTERNAL, "grpc: failed to unmarshal the received message: " + e.getMessage());
        }
    }

    /** Parses the response of a call. */
    public static <T> Future<T> parseResponse(Parser<T> parser, byte[] bytes) {
        try {
            return Future.succeededFuture(parser.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            return Future.failedFuture(e);
        }
    }
}

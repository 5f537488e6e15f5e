package dev.rollcall.agent.transport.call;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.rollcall.storage.api.ResponseHeader;

/**
 * Carries the id of a store in a field that etcd's messages do not define. Forwarding agents pass it on, and other
 * programs ignore it. The header of a status has it, that of a read which asks for it, and that of a renewal which asks for it
 * if the member is current. Reads and watches that ask for it are those of a mirror.
 */
public final class StoreIds {
    private static final UnknownFieldSet ASKING = PrivateField.STORE_ID.with(1);

    private StoreIds() {}

    /** Makes a request ask for the id. */
    public static <B extends Message.Builder> B ask(B request) {
        request.setUnknownFields(ASKING);
        return request;
    }

    public static boolean isAsked(Message request) {
        return PrivateField.STORE_ID.of(request) != 0;
    }

    /** Adds an id to a header. */
    public static ResponseHeader with(ResponseHeader header, long storeId) {
        return header.toBuilder()
                .setUnknownFields(PrivateField.STORE_ID.with(storeId))
                .build();
    }

    /** Marks the store of a header as one that began empty. */
    public static ResponseHeader founded(ResponseHeader header) {
        return header.toBuilder()
                .mergeUnknownFields(PrivateField.FOUNDED.with(1))
                .build();
    }

    /** Returns the id in a header; 0 if it has none, as from etcd. */
    public static long of(ResponseHeader header) {
        return PrivateField.STORE_ID.of(header);
    }
}

package dev.rollcall.agent.store;

import com.google.protobuf.UnknownFieldSet;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.ResponseHeader;
import java.util.List;

/**
 * Carries the id of a store in a field that etcd's messages do not define. Forwarding agents pass it on, and other
 * programs ignore it. The header of a status has it, and that of a range which asks for it.
 */
public final class StoreIds {
    private static final int FIELD = 1_000;

    private StoreIds() {}

    /** Makes a request ask for the id. */
    public static RangeRequest.Builder ask(RangeRequest.Builder request) {
        return request.setUnknownFields(field(1));
    }

    public static boolean isAsked(RangeRequest request) {
        return request.getUnknownFields().hasField(FIELD);
    }

    /** Adds an id to a header. */
    public static ResponseHeader with(ResponseHeader header, long storeId) {
        return header.toBuilder().setUnknownFields(field(storeId)).build();
    }

    /** Returns the id in a header; 0 if it has none, as from etcd or an earlier release. */
    public static long of(ResponseHeader header) {
        List<Long> values = header.getUnknownFields().getField(FIELD).getFixed64List();
        return values.isEmpty() ? 0 : values.get(0);
    }

    private static UnknownFieldSet field(long value) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        FIELD,
                        UnknownFieldSet.Field.newBuilder().addFixed64(value).build())
                .build();
    }
}

package dev.rollcall.storage.mvcc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import org.jspecify.annotations.Nullable;

/** Converts revisions to API messages. The messages share the revision's byte arrays, which never change. */
final class KeyValues {
    private KeyValues() {}

    /** The message for a key that is not deleted. The value is left out if null. */
    static KeyValue of(Revision revision, byte @Nullable [] value) {
        KeyValue.Builder kv = KeyValue.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(revision.owner.key))
                .setCreateRevision(revision.createRevision)
                .setModRevision(revision.main())
                .setVersion(revision.version)
                .setLease(revision.lease);
        return value == null
                ? kv.build()
                : kv.setValue(UnsafeByteOperations.unsafeWrap(value)).build();
    }

    /** Size of the message of {@link #of} as a field of a response, without reading the value. */
    static int fieldBytes(Revision revision, boolean keysOnly) {
        int bytes = bytesField(revision.owner.key.length)
                + numberField(revision.createRevision)
                + numberField(revision.main())
                + numberField(revision.version)
                + numberField(revision.lease)
                + bytesField(keysOnly ? 0 : revision.valueBytes());
        return bytesField(bytes);
    }

    /** Size of the message of {@link #event}. The type of a put is the default, and left out. */
    static int eventBytes(Revision revision) {
        return fieldBytes(revision, false) + numberField(revision.tombstone() ? Event.EventType.DELETE_VALUE : 0);
    }

    /** All tags have one byte, and empty fields are left out. */
    private static int bytesField(int length) {
        return numberField(length) + length;
    }

    private static int numberField(long number) {
        return number == 0 ? 0 : 1 + CodedOutputStream.computeInt64SizeNoTag(number);
    }

    /** The watch event, whose default type is a put. A delete event has only the key and its revision. */
    static Event event(Revision revision, byte[] value) {
        if (!revision.tombstone()) {
            return Event.newBuilder().setKv(of(revision, value)).build();
        }
        return Event.newBuilder()
                .setType(Event.EventType.DELETE)
                .setKv(KeyValue.newBuilder()
                        .setKey(UnsafeByteOperations.unsafeWrap(revision.owner.key))
                        .setModRevision(revision.main()))
                .build();
    }
}

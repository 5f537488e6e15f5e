package dev.rollcall.storage.mvcc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.row.KvRow;

/** Converts rows to API messages. The messages share their byte arrays, which never change. */
final class KeyValues {
    private KeyValues() {}

    /** The message for a row. Empty fields are left out. */
    static KeyValue of(KvRow row) {
        return KeyValue.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(row.key()))
                .setCreateRevision(row.createRevision())
                .setModRevision(row.main())
                .setVersion(row.version())
                .setLease(row.lease())
                .setValue(UnsafeByteOperations.unsafeWrap(row.value()))
                .build();
    }

    /** Size of the message of {@link #of} as a field of a response, without reading the value. */
    static int fieldBytes(IndexedKey key, Revision revision, boolean keysOnly) {
        return bytesField(bytesField(key.length())
                + numberFields(revision.createRevision(), revision.main(), revision.version(), revision.lease())
                + bytesField(keysOnly ? 0 : revision.valueBytes()));
    }

    /** Size of the message of {@link #event}. The type of a put is the default, and left out. */
    static int eventBytes(KvRow row) {
        int bytes = bytesField(row.key().length)
                + numberFields(row.createRevision(), row.main(), row.version(), row.lease())
                + bytesField(row.value().length);
        return bytesField(bytes) + numberField(row.tombstone() ? Event.EventType.DELETE_VALUE : 0);
    }

    private static int numberFields(long created, long modified, long version, long lease) {
        return numberField(created) + numberField(modified) + numberField(version) + numberField(lease);
    }

    /** All tags have one byte, and empty fields are left out. */
    private static int bytesField(int length) {
        return numberField(length) + length;
    }

    private static int numberField(long number) {
        return number == 0 ? 0 : 1 + CodedOutputStream.computeInt64SizeNoTag(number);
    }

    /** The watch event, whose default type is a put. A delete event has only the key and its revision. */
    static Event event(KvRow row) {
        return Event.newBuilder()
                .setType(row.tombstone() ? Event.EventType.DELETE : Event.EventType.PUT)
                .setKv(of(row))
                .build();
    }
}

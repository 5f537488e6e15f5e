package dev.rollcall.agent.transport.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;

/** Values that agents add to etcd's messages. Except in a status, a member adds one to a response only if the request has it too. */
public enum PrivateField {
    /** See {@link StoreIds}. */
    STORE_ID(1_000),
    /** In a member list: about how many agents with instances the cluster has. */
    AGENTS(1_001),
    /** In place of the remaining time of a lease: one more than the digest of its keys. The header then has the id of the store. */
    LEASE_DIGEST(1_002),
    /**
     * In the request for a watch: the lease whose keys are watched instead of a range. The watch gets each change of a key that has this
     * lease before or after it, if the user may read the key. The range must be empty, so that other servers refuse the request.
     */
    WATCHED_LEASE(1_003),
    /** In a member list, as text: the address and the port from which the request has arrived. */
    CALLER(1_004),
    /**
     * In the request for a watch: asks for a place in the queue of agents that catch up. The watch is created at once, a progress
     * notification is the admission, and the end of the stream gives the place back. The range must be empty, as for a lease.
     */
    ADMISSION(1_005),
    /**
     * In the request for a watch: asks for notices about the agents of the instances in its range. In a response without a watcher, as
     * text: the keys of instances whose agent is missing, one in a line.
     */
    AGENT_MISSING(1_006),
    /** In such a response: the keys of instances whose agent has returned. */
    AGENT_RETURNED(1_007),
    /** In the header of a status: the store began empty, and not with a restore. */
    FOUNDED(1_008);

    private final int number;

    PrivateField(int number) {
        this.number = number;
    }

    /** Returns the unknown fields of a message that has this field only. */
    public UnknownFieldSet with(long value) {
        var field = UnknownFieldSet.Field.newBuilder().addFixed64(value);
        return UnknownFieldSet.newBuilder().addField(number, field.build()).build();
    }

    /** Like {@link #with(long)}, for a text. */
    public UnknownFieldSet with(String text) {
        var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFromUtf8(text));
        return UnknownFieldSet.newBuilder().addField(number, field.build()).build();
    }

    /** Returns an empty text if the message lacks the field. */
    public String textOf(Message message) {
        List<ByteString> values = message.getUnknownFields().getField(number).getLengthDelimitedList();
        return values.isEmpty() ? "" : values.get(0).toStringUtf8();
    }

    public boolean isIn(Message message) {
        return message.getUnknownFields().hasField(number);
    }

    /** Returns 0 if the message lacks the field. */
    public long of(Message message) {
        List<Long> values = message.getUnknownFields().getField(number).getFixed64List();
        return values.isEmpty() ? 0 : values.get(0);
    }
}

package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.KeyState;

/** What an operation adds to the results of its transaction. */
sealed interface Result {
    /** An entry that needs no read. */
    record Known(ByteString key, KeyState state, boolean withValue) implements Result {}

    /** A key as it was before the transaction. */
    record Stored(ByteString key) implements Result {}

    /** All keys with a prefix, after the changes of the earlier operations. */
    record Tree(ByteString prefix, Changes changes) implements Result {}
}

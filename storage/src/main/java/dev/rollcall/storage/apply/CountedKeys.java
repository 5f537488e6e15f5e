package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.stream.Stream;

/** The keys that a member counts for the program in which it runs. No replicated result depends on them. */
public interface CountedKeys {
    CountedKeys NONE = new CountedKeys() {};

    /** Whether a key marks its lease; see {@link dev.rollcall.storage.lease.LeaseHolders}. */
    default boolean marks(byte[] key) {
        return false;
    }

    /** The ranges whose size is kept while a role has this permission. Only the first is dropped with it. */
    default Stream<KeyInterval> measuredFor(Permission permission) {
        return Stream.empty();
    }
}

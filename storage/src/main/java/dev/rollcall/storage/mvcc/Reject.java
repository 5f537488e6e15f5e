package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.api.EtcdError;
import org.jspecify.annotations.Nullable;

/** Preconditions of a request. A violated one throws the exception of an {@link EtcdError}. */
public final class Reject {
    private Reject() {}

    public static void when(boolean violated, EtcdError error) {
        if (violated) {
            throw error.exception();
        }
    }

    public static void unless(boolean met, EtcdError error) {
        when(!met, error);
    }

    /** Returns a value that must exist. */
    public static <T> T ifAbsent(@Nullable T value, EtcdError error) {
        if (value == null) {
            throw error.exception();
        }
        return value;
    }
}

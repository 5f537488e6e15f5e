package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;

/** Names of the etcd keys that hold Consul's keys and sessions. {@code docs/reference/consul-kv.md} describes the layout. */
public final class StoreKeys {
    /** Values, exactly as clients wrote them. */
    public static final ByteString VALUES = ByteString.copyFromUtf8("consul/kv/");
    /** {@link KeyInfo} of keys that have flags or were locked. */
    static final ByteString INFO = ByteString.copyFromUtf8("consul/kv-info/");
    /** Session id of the lock holder, under the lease of the session. */
    public static final ByteString LOCKS = ByteString.copyFromUtf8("consul/kv-lock/");
    /** Present while the lock-delay of a key prevents new locks, and while a session with a lock-delay holds the lock. */
    static final ByteString LOCK_DELAYS = ByteString.copyFromUtf8("consul/kv-lock-delay/");
    /** {@link Session}s, each under its lease. */
    public static final ByteString SESSIONS = ByteString.copyFromUtf8("consul/sessions/");

    private StoreKeys() {}

    public static ByteString value(ByteString key) {
        return VALUES.concat(key);
    }

    public static ByteString info(ByteString key) {
        return INFO.concat(key);
    }

    public static ByteString lock(ByteString key) {
        return LOCKS.concat(key);
    }

    public static ByteString lockDelay(ByteString key) {
        return LOCK_DELAYS.concat(key);
    }

    public static ByteString session(String id) {
        return SESSIONS.concat(ByteString.copyFromUtf8(id));
    }

    /** Returns a Consul key without the prefix of its etcd key. */
    public static ByteString strip(ByteString prefix, ByteString storeKey) {
        return storeKey.substring(prefix.size());
    }
}

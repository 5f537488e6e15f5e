package dev.rollcall.agent.adapters.consul;

import com.google.protobuf.ByteString;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;

/**
 * What Consul stores with a key besides its value.
 *
 * @param flags unsigned number that belongs to the client
 * @param lockIndex how often the key was locked
 */
record KeyInfo(long flags, long lockIndex) {
    static final KeyInfo NONE = new KeyInfo(0, 0);

    /** Decodes a record. An unreadable one, which only another program can have written, counts as none. */
    static KeyInfo decode(ByteString json) {
        try {
            JsonObject object = new JsonObject(Buffer.buffer(json.toByteArray()));
            return new KeyInfo(number(object, "Flags"), number(object, "LockIndex"));
        } catch (DecodeException | NumberFormatException malformed) {
            return NONE;
        }
    }

    private static long number(JsonObject object, String name) {
        return Long.parseUnsignedLong(String.valueOf(object.getValue(name, 0)));
    }

    ByteString encode() {
        JsonObject json = JsonObject.of("Flags", unsigned(flags), "LockIndex", lockIndex);
        return ByteString.copyFromUtf8(json.encode());
    }

    /** Returns flags as a JSON number. */
    static BigInteger unsigned(long flags) {
        return new BigInteger(Long.toUnsignedString(flags));
    }
}

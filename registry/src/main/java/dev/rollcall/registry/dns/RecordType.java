package dev.rollcall.registry.dns;

import io.netty.handler.codec.dns.DnsRecordType;
import org.jspecify.annotations.Nullable;

/**
 * Types of the records that {@link DnsAnswers} returns.
 *
 * @deprecated use {@link DnsRecordType}
 */
@Deprecated(since = "0.2.0")
public enum RecordType {
    A,
    CNAME,
    AAAA,
    SRV;

    /** Returns the number in DNS messages. */
    public int number() {
        return wireType().intValue();
    }

    /** Parses a name or a number; null if it is none of these types. */
    public static @Nullable RecordType parse(String text) {
        for (RecordType type : values()) {
            if (type.name().equalsIgnoreCase(text)
                    || Integer.toString(type.number()).equals(text)) {
                return type;
            }
        }
        return null;
    }

    DnsRecordType wireType() {
        return DnsRecordType.valueOf(name());
    }
}

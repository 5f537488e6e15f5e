package dev.rollcall.agent.adapters.dns.resolve;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.util.NetUtil;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A resource record of class IN.
 *
 * @param raw the encoded record; its content is immutable and has no compressed names
 * @param data record data in the presentation format of zone files
 * @param address address of the host that an SRV or NS record refers to, for the additional section; null if unknown
 */
public record DnsRecord(
        DnsRawRecord raw, String data, @Nullable DnsRecord address) {
    /** Netty has no constant for HINFO. */
    private static final DnsRecordType HINFO = new DnsRecordType(13, "HINFO");

    private static final String ANY_REFUSED = "RFC8482";
    private static final int MAX_STRING_BYTES = 255;
    private static final int MAX_LABEL = 63;
    private static final int MAX_NAME = 254;
    private static final int MAX_WEIGHT = 0xFFFF;

    DnsRecord withAddress(@Nullable DnsRecord ofTarget) {
        return new DnsRecord(raw, data, ofTarget);
    }

    private static DnsRecord of(String name, DnsRecordType type, int ttlSeconds, String data, ByteBuf content) {
        ByteBuf kept = Unpooled.unreleasableBuffer(
                Unpooled.wrappedBuffer(ByteBufUtil.getBytes(content)).asReadOnly());
        return new DnsRecord(new DefaultDnsRawRecord(name, type, ttlSeconds, kept), data, null);
    }

    /** Returns the owner name, with the final dot. */
    public String name() {
        return raw.name();
    }

    public DnsRecordType type() {
        return raw.type();
    }

    /** Parses an IP address or localhost (always 127.0.0.1; RFC 6761, section 6.3); null for any other host name. */
    static byte @Nullable [] addressBytes(String host) {
        return NetUtil.createByteArrayFromIpAddressString(host.equalsIgnoreCase("localhost") ? "127.0.0.1" : host);
    }

    /** Returns an A or AAAA record; null if the host has no {@link #addressBytes}. */
    static @Nullable DnsRecord address(String name, int ttlSeconds, String host) {
        byte[] address = addressBytes(host);
        if (address == null) {
            return null;
        }
        DnsRecordType type = address.length == 4 ? DnsRecordType.A : DnsRecordType.AAAA;
        return of(name, type, ttlSeconds, canonical(address), Unpooled.wrappedBuffer(address));
    }

    /** Returns the canonical text of an IP address, so that equal addresses have equal text. */
    static String canonical(byte[] address) {
        return NetUtil.bytesToIpAddress(address);
    }

    /** Returns a record whose data is a name: CNAME, NS or PTR. */
    static DnsRecord name(String name, DnsRecordType type, int ttlSeconds, String target) {
        return of(name, type, ttlSeconds, target, writeName(target, Unpooled.buffer()));
    }

    static DnsRecord service(String name, int ttlSeconds, int weight, int port, String target) {
        // All instances have the same priority; clients distribute load by weight.
        int share = Math.max(0, Math.min(MAX_WEIGHT, weight));
        ByteBuf content = Unpooled.buffer().writeShort(0).writeShort(share).writeShort(port);
        String data = "0 " + share + " " + port + " " + target;
        return of(name, DnsRecordType.SRV, ttlSeconds, data, writeName(target, content));
    }

    /** Returns a TXT record. A text longer than 255 bytes is split into several strings. */
    static DnsRecord text(String name, int ttlSeconds, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteBuf content = Unpooled.buffer();
        int at = 0;
        do {
            int length = Math.min(MAX_STRING_BYTES, bytes.length - at);
            content.writeByte(length).writeBytes(bytes, at, length);
            at += length;
        } while (at < bytes.length);
        return of(name, DnsRecordType.TXT, ttlSeconds, text, content);
    }

    static DnsRecord startOfAuthority(String name, int ttlSeconds, String server, String mailbox, long serial) {
        // Refresh, retry and expire concern secondary servers; this zone has none.
        int[] times = {3_600, 600, 86_400, ttlSeconds};
        ByteBuf content = writeName(mailbox, writeName(server, Unpooled.buffer()));
        content.writeInt((int) serial);
        StringBuilder data = new StringBuilder(server + " " + mailbox + " " + (serial & 0xFFFF_FFFFL));
        for (int time : times) {
            content.writeInt(time);
            data.append(' ').append(time);
        }
        return of(name, DnsRecordType.SOA, ttlSeconds, data.toString(), content);
    }

    /** Returns the response to queries of type ANY (RFC 8482, section 4.2). */
    static DnsRecord any(String name, int ttlSeconds) {
        ByteBuf content = Unpooled.buffer().writeByte(ANY_REFUSED.length());
        ByteBufUtil.writeAscii(content, ANY_REFUSED);
        return of(name, HINFO, ttlSeconds, "\"" + ANY_REFUSED + "\" \"\"", content.writeByte(0));
    }

    /** Whether a host name can be encoded in a DNS message. */
    static boolean isDomainName(String host) {
        String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        if (name.length() >= MAX_NAME) {
            return false;
        }
        for (String label : name.split("\\.", -1)) {
            if (label.isEmpty() || label.length() > MAX_LABEL) {
                return false;
            }
        }
        return true;
    }

    static ByteBuf writeName(String name, ByteBuf out) {
        for (String label : name.split("\\.", -1)) {
            if (!label.isEmpty()) {
                out.writeByte(label.length());
                ByteBufUtil.writeAscii(out, label);
            }
        }
        return out.writeByte(0);
    }
}

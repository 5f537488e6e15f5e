package dev.rollcall.agent.adapters.dns.resolve;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DefaultDnsRecordEncoder;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import java.nio.charset.StandardCharsets;

/**
 * Encodes a DNS response. Each owner name is a compression pointer to the question or an
 * earlier record, which more than doubles the number of addresses that fit into a datagram.
 */
public final class DnsResponse extends DefaultDnsRecordEncoder {
    /** Maximum UDP response size for a client without EDNS (RFC 1035, section 4.2.1). */
    public static final int MIN_UDP_BYTES = 512;

    /** Maximum UDP response size; passes common networks without fragmentation. */
    public static final int MAX_UDP_BYTES = 1_232;

    public static final int MAX_TCP_BYTES = 65_535;

    private static final int HEADER_BYTES = 12;
    private static final int TYPE_AND_CLASS_BYTES = 4;
    private static final int OPT_BYTES = 11;
    private static final int EXTENDED_ERROR = 15;
    /** The code and the length of the option, and the INFO-CODE. */
    private static final int EXTENDED_ERROR_BYTES = 6;

    private static final int SRV_TARGET_AT = 6;
    private static final int POINTER = 0xC000;
    /** Compression pointers have 14 bits. */
    private static final int MAX_POINTER = 0x3FFF;

    private static final int RESPONSE = 0x8000;
    private static final int AUTHORITATIVE = 0x0400;
    private static final int TRUNCATED = 0x0200;
    private static final int RECURSION_AVAILABLE = 0x0080;
    /** Opcode and RD, which a response repeats. */
    private static final int REPEATED_FLAGS = 0x7900;

    private static final int DNSSEC_OK = 0x8000;

    private final ByteBuf out;
    private final int start;
    private final int end;

    private DnsResponse(ByteBuf out, int end) {
        this.out = out;
        this.start = out.writerIndex();
        this.end = start + end;
    }

    /** Returns the maximum size of a UDP response to a query. */
    public static int udpLimit(DnsQuery query) {
        DnsQuery.Edns edns = query.edns();
        return edns == null ? MIN_UDP_BYTES : Math.max(MIN_UDP_BYTES, Math.min(MAX_UDP_BYTES, edns.udpBytes()));
    }

    /**
     * Encodes a response. A truncated one keeps the answers that fit, because some C libraries never retry over TCP.
     *
     * @param recursion whether names of other zones can be resolved
     * @param limit maximum size in bytes, at least {@link #MIN_UDP_BYTES}
     * @return whether the response is truncated; its TC flag is then set
     */
    public static boolean write(DnsQuery query, DnsAnswer answer, boolean recursion, int limit, ByteBuf out) {
        String comment = query.edns() == null ? "" : answer.comment();
        int reserved = query.edns() == null ? 0 : OPT_BYTES + optionBytes(comment);
        return new DnsResponse(out, limit - reserved).write(query, answer, recursion, comment);
    }

    private static int optionBytes(String comment) {
        return comment.isEmpty() ? 0 : EXTENDED_ERROR_BYTES + comment.length();
    }

    private boolean write(DnsQuery query, DnsAnswer answer, boolean recursion, String comment) {
        DnsQuery.Edns edns = query.edns();
        int code = answer.code().intValue();
        out.writeLong(0).writeInt(0).writeBytes(query.question());
        int count = answer.answers().size();
        int answers = 0;
        int[] targets = new int[Math.min(count, (end - start) / HEADER_BYTES)];
        int nameAt = HEADER_BYTES;
        while (answers < count && add(answer.answer(answers), nameAt)) {
            targets[answers] = out.writerIndex();
            DnsRecord added = answer.answer(answers);
            if (added.type().equals(DnsRecordType.CNAME)) {
                nameAt = out.writerIndex() - start - added.raw().content().readableBytes();
            }
            answers++;
        }
        DnsRecord soa = answer.authority();
        int authority = soa != null && add(soa, zoneAt(query, soa)) ? 1 : 0;
        int additional = 0;
        for (int i = 0; i < answers && answers == count; i++) {
            DnsRecord next = answer.answer(i);
            if (next.address() != null) {
                int dataAt = targets[i] - start - next.raw().content().readableBytes();
                int target = dataAt + (next.type().equals(DnsRecordType.SRV) ? SRV_TARGET_AT : 0);
                if (!add(next.address(), target)) {
                    break;
                }
                additional++;
            }
        }
        if (edns != null) {
            addOpt(code, edns, comment);
            additional++;
        }
        int flags = RESPONSE
                | (query.flags() & REPEATED_FLAGS)
                | (answer.isAuthoritative() ? AUTHORITATIVE : 0)
                | (answers < count ? TRUNCATED : 0)
                | (recursion ? RECURSION_AVAILABLE : 0)
                | (code & 0xF);
        out.setInt(start, shorts(query.id(), flags));
        out.setInt(start + 4, shorts(query.question().length == 0 ? 0 : 1, answers));
        out.setInt(start + 8, shorts(authority, additional));
        return answers < count;
    }

    /** Joins two fields of 16 bits. Without a JIT compiler, each call of a buffer costs several checks. */
    private static int shorts(int first, int second) {
        return (first << 16) | (second & 0xFFFF);
    }

    /** Returns the offset of the zone name, which is the end of the name in the question. */
    private static int zoneAt(DnsQuery query, DnsRecord soa) {
        int nameEnd = HEADER_BYTES + query.question().length - TYPE_AND_CLASS_BYTES;
        return nameEnd - soa.name().length() - 1;
    }

    private boolean add(DnsRecord next, int at) {
        int before = out.writerIndex();
        encode(next.raw(), at);
        if (out.writerIndex() > end) {
            out.writerIndex(before);
            return false;
        }
        return true;
    }

    /** The owner is a pointer to its name in the message, or the full name if the offset is too large for a pointer. */
    private void encode(DnsRawRecord next, int ownerAt) {
        if (ownerAt <= MAX_POINTER) {
            ByteBuf data = next.content();
            int length = data.readableBytes();
            out.writeInt(shorts(POINTER | ownerAt, next.type().intValue()))
                    .writeLong(((long) next.dnsClass() << 48) | ((next.timeToLive() & 0xFFFFFFFFL) << 16) | length)
                    .writeBytes(data, data.readerIndex(), length);
            return;
        }
        try {
            encodeRecord(next, out);
        } catch (Exception e) {
            throw new IllegalStateException("cannot encode " + next, e);
        }
    }

    private void addOpt(int code, DnsQuery.Edns edns, String comment) {
        out.writeByte(0).writeShort(DnsRecordType.OPT.intValue()).writeShort(MAX_UDP_BYTES);
        out.writeByte(code >> 4).writeByte(0).writeShort(edns.dnssecOk() ? DNSSEC_OK : 0);
        out.writeShort(optionBytes(comment));
        if (!comment.isEmpty()) {
            // INFO-CODE 0 is "other": the codes of RFC 8914 describe faults of DNS itself.
            out.writeShort(EXTENDED_ERROR)
                    .writeShort(Short.BYTES + comment.length())
                    .writeShort(0);
            out.writeCharSequence(comment, StandardCharsets.US_ASCII);
        }
    }
}

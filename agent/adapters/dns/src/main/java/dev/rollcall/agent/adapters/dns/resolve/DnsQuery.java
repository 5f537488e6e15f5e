package dev.rollcall.agent.adapters.dns.resolve;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsOpCode;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A parsed DNS query. Compression pointers are not followed, because a question needs none; parsing time is therefore
 * proportional to the message length.
 *
 * @param flags flags of the header
 * @param code error code of the response; NOERROR if the query is accepted
 * @param question question section as received: name, type and class; empty if it cannot be parsed
 * @param name queried name in lower case, with the final dot; empty if it cannot be parsed
 * @param edns the OPT record; null if there is none
 */
public record DnsQuery(
        int id,
        int flags,
        DnsResponseCode code,
        byte[] question,
        String name,
        DnsRecordType type,
        @Nullable Edns edns) {
    /** Maximum length of a query. Without padding, queries are shorter than 600 bytes. */
    public static final int MAX_BYTES = 4_096;

    private static final int HEADER_BYTES = 12;
    private static final int RESPONSE = 0x8000;
    private static final int OPCODE_SHIFT = 11;
    private static final int OPCODE_MASK = 0xF;
    private static final int MAX_LABEL = 63;
    private static final int MAX_NAME = 255;
    private static final int CLASS_IN = 1;
    private static final int CLASS_ANY = 255;
    private static final int POINTER = 0xC0;
    private static final Pattern ESCAPE = Pattern.compile("\\\\(\\d{3})");
    private static final byte[] NO_QUESTION = {};
    private static final DnsRecordType NO_TYPE = DnsRecordType.valueOf(0);

    /**
     * The OPT record of a query (RFC 6891).
     *
     * @param udpBytes maximum UDP response size that the client accepts
     * @param dnssecOk the DO bit, which a response repeats
     */
    public record Edns(int udpBytes, int version, boolean dnssecOk) {}

    /**
     * Parses a message. Returns null if it must not get a response: it is a response itself, or shorter than a header.
     */
    public static @Nullable DnsQuery read(ByteBuf message) {
        if (message.readableBytes() < HEADER_BYTES) {
            return null;
        }
        int id = message.readUnsignedShort();
        int flags = message.readUnsignedShort();
        if ((flags & RESPONSE) != 0) {
            return null;
        }
        int questions = message.readUnsignedShort();
        int records = message.readUnsignedShort() + message.readUnsignedShort();
        int additional = message.readUnsignedShort();
        boolean query = ((flags >> OPCODE_SHIFT) & OPCODE_MASK) == DnsOpCode.QUERY.byteValue();
        DnsResponseCode unreadable = query ? DnsResponseCode.FORMERR : DnsResponseCode.NOTIMP;
        int start = message.readerIndex();
        String name = questions == 1 ? readName(message) : null;
        if (name == null || message.readableBytes() < 4) {
            Edns edns = skipQuestions(message.readerIndex(start), questions)
                    ? readRecords(message, records, additional).edns()
                    : null;
            return new DnsQuery(id, flags, unreadable, NO_QUESTION, "", NO_TYPE, edns);
        }
        DnsRecordType type = DnsRecordType.valueOf(message.readUnsignedShort());
        int dnsClass = message.readUnsignedShort();
        byte[] question = new byte[message.readerIndex() - start];
        message.getBytes(start, question);
        Records rest = readRecords(message, records, additional);
        DnsResponseCode code = query && rest.valid() ? validate(type, dnsClass, rest.edns()) : unreadable;
        return new DnsQuery(id, flags, code, question, name, type, rest.edns());
    }

    /** The records after the question. An invalid OPT record counts too: the response needs one (RFC 6891, section 7). */
    private record Records(boolean valid, @Nullable Edns edns) {}

    /** @param records number of records before the additional section */
    private static Records readRecords(ByteBuf message, int records, int additional) {
        @Nullable Edns edns = null;
        boolean valid = true;
        for (int i = 0; valid && i < records + additional; i++) {
            boolean root = message.isReadable() && message.getByte(message.readerIndex()) == 0;
            if (!skipName(message) || message.readableBytes() < 10) {
                return new Records(false, edns);
            }
            int recordType = message.readUnsignedShort();
            int udpBytes = message.readUnsignedShort();
            int extended = message.readInt();
            int length = message.readUnsignedShort();
            valid = message.readableBytes() >= length;
            message.skipBytes(valid ? length : 0);
            if (recordType == DnsRecordType.OPT.intValue()) {
                valid &= root && edns == null && i >= records;
                edns = new Edns(udpBytes, (extended >> 16) & 0xFF, (extended & 0x8000) != 0);
            }
        }
        return new Records(valid, edns);
    }

    /** Returns false if a question is malformed. */
    private static boolean skipQuestions(ByteBuf message, int questions) {
        for (int i = 0; i < questions; i++) {
            if (!skipName(message) || message.readableBytes() < 4) {
                return false;
            }
            message.skipBytes(4);
        }
        return true;
    }

    private static DnsResponseCode validate(DnsRecordType type, int dnsClass, @Nullable Edns edns) {
        if (edns != null && edns.version() != 0) {
            return DnsResponseCode.BADVERS_OR_BADSIG;
        }
        boolean transfer = type.equals(DnsRecordType.AXFR) || type.equals(DnsRecordType.IXFR);
        boolean internet = dnsClass == CLASS_IN || dnsClass == CLASS_ANY;
        return transfer || !internet ? DnsResponseCode.REFUSED : DnsResponseCode.NOERROR;
    }

    /** Returns the same query for another name. */
    public DnsQuery withName(String host) {
        ByteBuf other = DnsRecord.writeName(host, Unpooled.buffer())
                .writeShort(type.intValue())
                .writeShort(CLASS_IN);
        return new DnsQuery(id, flags, code, ByteBufUtil.getBytes(other), host, type, edns);
    }

    /** Whether the client requests recursion, so that names of other zones are looked up. */
    public boolean recursionDesired() {
        return (flags & 0x0100) != 0;
    }

    /** Whether the message could be parsed. */
    public boolean isWellFormed() {
        return question.length > 0 && !code.equals(DnsResponseCode.FORMERR);
    }

    /**
     * Parses a name without compression pointers; null if it is malformed. Bytes other than letters, digits, '-' and
     * '_' become {@code \ddd}.
     */
    private static @Nullable String readName(ByteBuf message) {
        byte[] bytes = new byte[Math.min(message.readableBytes(), MAX_NAME)];
        message.getBytes(message.readerIndex(), bytes);
        StringBuilder name = new StringBuilder(bytes.length);
        int at = 0;
        while (at < bytes.length) {
            int length = bytes[at++] & 0xFF;
            if (length == 0) {
                message.skipBytes(at);
                return name.isEmpty() ? "." : name.toString();
            }
            if (length > MAX_LABEL || at + length >= bytes.length) {
                return null;
            }
            for (int i = 0; i < length; i++) {
                append(name, bytes[at++] & 0xFF);
            }
            name.append('.');
        }
        return null;
    }

    /**
     * Converts a name to the form of parsed queries: lower case, non-ASCII characters as escaped UTF-8. Existing {@code
     * \\ddd} escapes stay.
     */
    static String normalizedName(String typed) {
        StringBuilder name = new StringBuilder();
        for (byte character : typed.getBytes(StandardCharsets.UTF_8)) {
            if (character == '.' || character == '\\') {
                name.append((char) character);
            } else {
                append(name, character & 0xFF);
            }
        }
        return name.toString();
    }

    /** Returns the text of a label of a parsed query: its {@code \ddd} escapes are UTF-8. */
    static String unescaped(String label) {
        if (label.indexOf('\\') < 0) {
            return label;
        }
        String bytes = ESCAPE.matcher(label)
                .replaceAll(escape -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(escape.group(1)))));
        return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    private static void append(StringBuilder name, int character) {
        if (character >= 'A' && character <= 'Z') {
            name.append((char) (character + 'a' - 'A'));
        } else if ((character >= 'a' && character <= 'z')
                || (character >= '0' && character <= '9')
                || character == '-'
                || character == '_') {
            name.append((char) character);
        } else {
            name.append('\\').append((char) ('0' + character / 100));
            name.append((char) ('0' + character / 10 % 10)).append((char) ('0' + character % 10));
        }
    }

    /** Returns all address records of one type in the answer section of a response, whatever their owner. */
    static List<DnsRecord> addressesIn(ByteBuf response, DnsRecordType type) {
        List<DnsRecord> found = new ArrayList<>();
        int questions = response.skipBytes(4).readUnsignedShort();
        int answers = response.readUnsignedShort();
        response.skipBytes(4);
        if (!skipQuestions(response, questions)) {
            return found;
        }
        for (int i = 0; i < answers && skipName(response) && response.readableBytes() >= 10; i++) {
            boolean wanted = response.readUnsignedShort() == type.intValue();
            int ttlSeconds = response.skipBytes(2).readInt();
            int length = response.readUnsignedShort();
            if (response.readableBytes() < length) {
                break;
            }
            byte[] data = new byte[length];
            response.readBytes(data);
            DnsRecord address = wanted && (length == 4 || length == 16)
                    ? DnsRecord.address(".", Math.max(0, ttlSeconds), DnsRecord.canonical(data))
                    : null;
            if (address != null) {
                found.add(address);
            }
        }
        return found;
    }

    /** Skips a name that may end in a compression pointer. Returns false if it is malformed. */
    private static boolean skipName(ByteBuf message) {
        while (message.isReadable()) {
            int length = message.readUnsignedByte();
            if (length == 0) {
                return true;
            }
            if (length >= POINTER) {
                boolean whole = message.isReadable();
                message.skipBytes(whole ? 1 : 0);
                return whole;
            }
            if (length > MAX_LABEL || message.readableBytes() < length) {
                return false;
            }
            message.skipBytes(length);
        }
        return false;
    }
}

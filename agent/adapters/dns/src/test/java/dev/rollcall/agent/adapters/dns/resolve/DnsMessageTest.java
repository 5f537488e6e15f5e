package dev.rollcall.agent.adapters.dns.resolve;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.model.EmptyReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.dns.DatagramDnsResponseDecoder;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** DNS wire format, decoded with Netty. */
class DnsMessageTest {
    private static final int ROUNDS = 2_000;
    private static final int IN = 1;
    private static final String NAME = "OrDers.service.rollcall.";
    private static final String OPT = "0000290500" + "00000000" + "0000";

    @Test
    void responsesDoNotExceedLimit() {
        Random random = new Random(8600);
        for (int round = 0; round < ROUNDS; round++) {
            List<DnsRecord> records = records(random);
            boolean edns = random.nextBoolean();
            DnsQuery query = read(query(NAME, DnsRecordType.SRV.intValue(), IN, edns ? OPT : ""));
            boolean udp = random.nextInt(4) > 0;
            int limit = udp ? DnsResponse.udpLimit(query) : DnsResponse.MAX_TCP_BYTES;
            int first = records.isEmpty() ? 0 : random.nextInt(records.size());
            DnsRecord soa = DnsRecord.startOfAuthority("rollcall.", 0, "ns.rollcall.", "x.rollcall.", round);
            DnsAnswer answer = new DnsAnswer(
                    DnsResponseCode.NOERROR,
                    query.name(),
                    query.type(),
                    records,
                    first,
                    records.isEmpty() ? soa : null,
                    records.isEmpty() ? EmptyReason.Kind.NONE_USABLE : null);
            ByteBuf out = Unpooled.buffer().writeZero(2);
            boolean truncated = DnsResponse.write(query, answer, false, limit, out);
            out.skipBytes(2);
            assertTrue(out.readableBytes() <= limit, () -> out.readableBytes() + " of " + limit);
            io.netty.handler.codec.dns.DnsResponse response = decode(out);
            check(response, answer, truncated, edns);
            response.release();
        }
    }

    private static void check(
            io.netty.handler.codec.dns.DnsResponse response, DnsAnswer answer, boolean truncated, boolean edns) {
        int count = response.count(DnsSection.ANSWER);
        assertEquals(truncated, response.isTruncated());
        assertEquals(truncated, count < answer.answers().size());
        assertEquals(NAME, response.recordAt(DnsSection.QUESTION).name());
        for (int i = 0; i < count; i++) {
            DnsRawRecord found = response.recordAt(DnsSection.ANSWER, i);
            assertEquals(NAME, found.name());
            assertEquals(answer.answer(i).raw().content(), found.content());
        }
        int additional = response.count(DnsSection.ADDITIONAL) - (edns ? 1 : 0);
        for (int i = 0; i < additional; i++) {
            String owner = response.recordAt(DnsSection.ADDITIONAL, i).name();
            assertTrue(answer.answers().stream().anyMatch(known -> known.data().endsWith(" " + owner)), owner);
        }
        if (answer.answers().isEmpty()) {
            assertEquals("rollcall.", response.recordAt(DnsSection.AUTHORITY).name());
        }
        if (edns) {
            DnsRawRecord options = response.recordAt(DnsSection.ADDITIONAL, additional);
            String comment = answer.comment();
            String expected = comment.isEmpty() ? "" : "\0\17\0" + (char) (2 + comment.length()) + "\0\0" + comment;
            assertEquals(expected, options.content().toString(StandardCharsets.ISO_8859_1));
        }
    }

    private static List<DnsRecord> records(Random random) {
        List<DnsRecord> records = new ArrayList<>();
        for (int i = random.nextInt(3) * random.nextInt(600); i > 0; i--) {
            String target = "i".repeat(1 + random.nextInt(40)) + i + ".orders.service.rollcall.";
            DnsRecord address = DnsRecord.address(target, 0, random.nextBoolean() ? "10.0.0.1" : "fd00::1");
            records.add(
                    random.nextInt(5) > 0
                            ? DnsRecord.service(".", 0, 100, 80, target).withAddress(address)
                            : DnsRecord.text(".", 0, "t".repeat(random.nextInt(600))));
        }
        return records;
    }

    @Test
    void parsesQuery() {
        DnsQuery query = read(query(NAME, DnsRecordType.SRV.intValue(), IN, OPT));
        assertEquals("orders.service.rollcall.", query.name());
        assertEquals(DnsResponseCode.NOERROR, query.code());
        assertEquals(new DnsQuery.Edns(0x500, 0, false), query.edns());
        assertEquals(DnsResponse.MAX_UDP_BYTES, DnsResponse.udpLimit(query));
        assertEquals(512, DnsResponse.udpLimit(read(query(NAME, 1, IN, ""))));
        assertEquals(
                "a\\046b.",
                read("000001000001000000000000" + "03612e6200" + "00010001").name());
    }

    @Test
    void ignoresMessagesThatAreNotQueries() {
        assertNull(DnsQuery.read(Unpooled.buffer().writeZero(11)));
        assertNull(DnsQuery.read(bytes("000080000001000000000000" + "00" + "00010001")));
    }

    @Test
    void rejectsUnsupportedQueriesWithErrorCode() {
        String header = "00000100";
        String question = "0161" + "00" + "00010001";
        assertEquals(DnsResponseCode.FORMERR, code(header + "0000000000000000"));
        assertEquals(DnsResponseCode.FORMERR, code(header + "0002000000000000" + question + question));
        assertEquals(DnsResponseCode.FORMERR, code(header + "0001000000000000" + "3f61"), "a label cut off");
        assertEquals(DnsResponseCode.FORMERR, code(header + "0001000000000000" + "c00c" + "00010001"), "a loop");
        assertEquals(DnsResponseCode.FORMERR, code(header + "0001000000000001" + question), "no OPT");
        assertEquals(DnsResponseCode.FORMERR, code(header + "0001000000000002" + question + OPT + OPT));
        assertEquals(DnsResponseCode.FORMERR, code(header + "0001000000000000" + "0161".repeat(128) + question));
        assertEquals(DnsResponseCode.NOTIMP, code("00002000" + "0001000000000000" + question));
        assertEquals(DnsResponseCode.REFUSED, read(query(NAME, 252, IN, "")).code(), "AXFR");
        assertEquals(DnsResponseCode.REFUSED, read(query(NAME, 1, 3, "")).code(), "CHAOS");
        assertEquals(
                DnsResponseCode.BADVERS_OR_BADSIG,
                read(query(NAME, 1, IN, "000029050000010000" + "0000")).code());
    }

    /** Without the OPT record, a client concludes that the server does not know EDNS (RFC 6891, section 7). */
    @Test
    void errorResponsesRepeatOpt() {
        String question = "0161" + "00" + "00010001";
        for (String message : List.of(
                "00000100" + "0000000000000001" + OPT,
                "00000100" + "0002000000000001" + question + question + OPT,
                "00000100" + "0001000000000001" + "c00c" + "00010001" + OPT,
                "00000100" + "0001000000000001" + question + "0161" + OPT,
                "00000100" + "0001000000000001" + question + "0000290500" + "00000000" + "0009",
                "00001000" + "0000000000000001" + OPT)) {
            DnsQuery query = read(message);
            assertEquals(message.startsWith("00001") ? DnsResponseCode.NOTIMP : DnsResponseCode.FORMERR, query.code());
            ByteBuf out = Unpooled.buffer();
            DnsResponse.write(query, DnsAnswer.error(query.code(), query.name(), query.type()), false, 512, out);
            assertEquals(1, decode(out).count(DnsSection.ADDITIONAL), message);
        }
    }

    /** Any message gets a response of at most 512 bytes or none, and is not amplified. */
    @Test
    void handlesRandomMessages() {
        Random random = new Random(53);
        for (int round = 0; round < 10 * ROUNDS; round++) {
            byte[] message = new byte[random.nextInt(120)];
            random.nextBytes(message);
            if (message.length > 12 && random.nextBoolean()) {
                // A valid header, so that the remaining bytes are parsed.
                System.arraycopy(new byte[] {1, 0, 0, 1, 0, 0, 0, 0, 0, 1}, 0, message, 2, 10);
            }
            DnsQuery query = DnsQuery.read(Unpooled.wrappedBuffer(message));
            if (query != null) {
                ByteBuf out = Unpooled.buffer();
                DnsAnswer answer = DnsAnswer.error(DnsResponseCode.REFUSED, query.name(), query.type());
                DnsResponse.write(query, answer, false, DnsResponse.udpLimit(query), out);
                assertTrue(out.readableBytes() <= message.length + 11, "amplified");
            }
        }
    }

    private static DnsResponseCode code(String hex) {
        return read(hex).code();
    }

    private static DnsQuery read(String hex) {
        DnsQuery query = DnsQuery.read(bytes(hex));
        assertNotNull(query);
        return query;
    }

    private static ByteBuf bytes(String hex) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
    }

    private static String query(String name, int type, int dnsClass, String opt) {
        ByteBuf out =
                Unpooled.buffer().writeShort(7).writeShort(0x0100).writeShort(1).writeInt(0);
        out.writeShort(opt.isEmpty() ? 0 : 1);
        // The empty label after the final dot is the root.
        for (String label : name.split("\\.", -1)) {
            out.writeByte(label.length()).writeCharSequence(label, StandardCharsets.US_ASCII);
        }
        out.writeShort(type).writeShort(dnsClass);
        return ByteBufUtil.hexDump(out) + opt;
    }

    private static io.netty.handler.codec.dns.DnsResponse decode(ByteBuf message) {
        InetSocketAddress any = new InetSocketAddress(53);
        EmbeddedChannel channel = new EmbeddedChannel(new DatagramDnsResponseDecoder());
        channel.writeInbound(new DatagramPacket(message.copy(), any, any));
        io.netty.handler.codec.dns.@Nullable DnsResponse response = channel.readInbound();
        assertNotNull(response);
        return response;
    }
}

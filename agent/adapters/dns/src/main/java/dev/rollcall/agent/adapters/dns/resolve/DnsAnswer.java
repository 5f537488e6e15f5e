package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.platform.heap.HeapShares;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Result of a DNS question.
 *
 * @param name queried name, fully qualified with the final dot
 * @param answers the answer section in a stable order. The queried name is their owner, regardless of their own owner
 *     name; records after a CNAME belong to its target
 * @param first index of the record to send first; the records before it follow at the end
 * @param authority the zone's SOA record if there are no answers; its TTL is that of negative caching
 * @param whyEmpty null unless the name is of a service, and has no endpoints
 */
public record DnsAnswer(
        DnsResponseCode code,
        String name,
        DnsRecordType type,
        List<DnsRecord> answers,
        int first,
        @Nullable DnsRecord authority,
        EmptyReason.@Nullable Kind whyEmpty) {

    private static final long MAX_RECORDS = HeapShares.ofThisProcess().dnsRecords();

    /** Returns an answer without records, with an error code. */
    public static DnsAnswer error(DnsResponseCode code, String name, DnsRecordType type) {
        return new DnsAnswer(code, name, type, List.of(), 0, null, null);
    }

    /** Returns the text of the extended error (RFC 8914); empty for none. */
    String comment() {
        return whyEmpty == null ? "" : whyEmpty.text() + ": " + new EmptyReason(whyEmpty).message();
    }

    /** Returns the target of the CNAME if the answer has no address; otherwise null. */
    public @Nullable String alias() {
        boolean address = type.equals(DnsRecordType.A) || type.equals(DnsRecordType.AAAA);
        boolean alias = address && answers.size() == 1 && answers.get(0).type().equals(DnsRecordType.CNAME);
        return alias ? answers.get(0).data() : null;
    }

    /**
     * Returns this answer with the addresses of its {@link #alias} appended.
     *
     * @param response the response of another name server for the alias
     */
    public DnsAnswer withAddresses(ByteBuf response) {
        List<DnsRecord> all = new ArrayList<>(answers);
        all.addAll(DnsQuery.addressesIn(response.slice(), type));
        return new DnsAnswer(code, name, type, List.copyOf(all), 0, authority, whyEmpty);
    }

    /** Returns this answer with the answer for its {@link #alias} appended. */
    DnsAnswer withTarget(DnsAnswer target) {
        List<DnsRecord> all = new ArrayList<>(answers);
        for (int position = 0; position < Math.min(target.answers().size(), MAX_RECORDS); position++) {
            all.add(target.answer(position));
        }
        return new DnsAnswer(code, name, type, List.copyOf(all), 0, authority, whyEmpty);
    }

    /** Returns the record at a position of the rotated answer section. */
    DnsRecord answer(int position) {
        int index = first + position;
        return answers.get(index < answers.size() ? index : index - answers.size());
    }

    /** Returns the seconds for which a client may cache the answer. */
    public int ttlSeconds() {
        DnsRecord any = answers.isEmpty() ? authority : answers.get(0);
        return any == null ? 0 : (int) any.raw().timeToLive();
    }

    /** Whether the answer comes from the endpoint table. */
    boolean isAuthoritative() {
        return code.equals(DnsResponseCode.NOERROR) || code.equals(DnsResponseCode.NXDOMAIN);
    }

    /** Returns the answer in the JSON format of public DNS-over-HTTPS resolvers. */
    public JsonObject toJson() {
        JsonArray answer = new JsonArray();
        JsonArray additional = new JsonArray();
        String owner = name;
        for (int position = 0; position < Math.min(answers.size(), MAX_RECORDS); position++) {
            DnsRecord next = answer(position);
            answer.add(json(owner, next));
            owner = next.type().equals(DnsRecordType.CNAME) ? next.data() : owner;
            if (next.address() != null) {
                additional.add(json(next.address().name(), next.address()));
            }
        }
        JsonObject json = new JsonObject()
                .put("Status", code.intValue())
                .put("TC", answers.size() > MAX_RECORDS)
                .put("RD", true)
                .put("RA", false)
                .put("AD", false)
                .put("CD", false)
                .put("Question", JsonArray.of(JsonObject.of("name", name, "type", type.intValue())))
                .put("Answer", answer);
        if (whyEmpty != null) {
            json.put("Comment", comment());
        }
        if (authority != null) {
            json.put("Authority", new JsonArray().add(json(authority.name(), authority)));
        }
        return additional.isEmpty() ? json : json.put("Additional", additional);
    }

    private static JsonObject json(String owner, DnsRecord dnsRecord) {
        long ttl = dnsRecord.raw().timeToLive();
        return JsonObject.of("name", owner, "type", dnsRecord.type().intValue(), "TTL", ttl, "data", dnsRecord.data());
    }
}

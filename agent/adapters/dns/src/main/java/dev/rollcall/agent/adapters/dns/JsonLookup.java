package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.resolve.DnsAnswer;
import dev.rollcall.agent.adapters.dns.resolve.DnsResolver;
import dev.rollcall.agent.adapters.dns.resolve.DnsZone;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/** Resolves the short names of {@code /resolve}, with the answer in JSON. Thread-safe. */
public record JsonLookup(Lookup lookup, DnsResolver resolver) {
    private static final List<DnsRecordType> TYPES = Stream.of("A", "AAAA", "SRV", "TXT", "PTR", "NS", "SOA")
            .map(DnsRecordType::valueOf)
            .toList();

    /**
     * @param type the name or the number of a record type
     * @param direct see {@link DnsResolver#of}
     * @throws RejectedException if the type is not supported
     */
    public Future<JsonObject> resolve(String name, String type, ReadScope scope, boolean direct) {
        DnsRecordType known = type(type);
        return (direct && lookup.version() == null
                        ? Future.failedFuture(new NotLoadedException())
                        : lookup.awaitStart())
                .compose(started -> lookUp(resolver.of(scope, direct), name, known))
                .map(DnsAnswer::toJson);
    }

    /** A name that looks complete but has no records may be a short one: {@code orders.}, or a service named rollcall. */
    private static Future<DnsAnswer> lookUp(DnsResolver dns, String name, DnsRecordType type) {
        String completed = name + (name.endsWith(".") ? "" : ".") + "service." + DnsZone.DEFAULT_DOMAIN + ".";
        return dns.lookUpShort(name, type)
                .compose(answer -> !answer.answers().isEmpty()
                        ? Future.succeededFuture(answer)
                        : dns.lookUpShort(completed, type).map(service -> {
                            boolean exists = service.code().equals(DnsResponseCode.NOERROR)
                                    && !answer.code().equals(DnsResponseCode.NOERROR);
                            return exists || !service.answers().isEmpty() ? service : answer;
                        }));
    }

    /** Returns a record type by name or number. */
    private static DnsRecordType type(String text) {
        for (DnsRecordType type : TYPES) {
            if (type.name().equalsIgnoreCase(text)
                    || Integer.toString(type.intValue()).equals(text)) {
                return type;
            }
        }
        throw new RejectedException(400, "type '" + text + "' is not supported: use A, AAAA, SRV, TXT, PTR, NS or SOA");
    }
}

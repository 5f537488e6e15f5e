package dev.rollcall.registry.dns;

import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.table.TableSnapshot;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Resolves names of the default domain in a snapshot, with a TTL of 0 and without rotation.
 *
 * @deprecated use {@link DnsResolver}
 */
@Deprecated(since = "0.2.0")
public final class DnsAnswers {
    /** Suffix of the names of services. */
    public static final String ZONE = "service." + DnsZone.DEFAULT_DOMAIN + ".";

    private DnsAnswers() {}

    /** Resolves {@code <service>} or {@code <instance>.<service>}, with or without {@link #ZONE} and the final dot. */
    public static DnsAnswer resolve(TableSnapshot snapshot, String name, RecordType type) {
        String rooted = DnsQuery.normalizedName(name.endsWith(".") ? name : name + ".");
        String full = rooted.endsWith("." + ZONE) ? rooted : rooted + ZONE;
        QueryData data = new QueryData(
                (site, service) -> Future.succeededFuture(snapshot.find(service)),
                SiteDirectory.of(SiteDirectory.DEFAULT_NAME),
                new TableNames(() -> snapshot),
                snapshot.index());
        DnsZone.Question question = new DnsZone.Question(data, full, type.wireType(), 0, 0);
        DnsAnswer answer = Objects.requireNonNull(new DnsZone(DnsZone.DEFAULT_DOMAIN).answer(question));
        // The zone shares its records between names, so they do not contain their owner.
        List<DnsRecord> records = new ArrayList<>();
        String owner = full;
        for (DnsRecord shared : answer.answers()) {
            DnsRawRecord raw = new DefaultDnsRawRecord(
                    owner, shared.type(), 0, shared.raw().content());
            records.add(new DnsRecord(raw, shared.data(), shared.address()));
            owner = shared.type().equals(DnsRecordType.CNAME) ? shared.data() : owner;
        }
        return new DnsAnswer(answer.code(), full, answer.type(), List.copyOf(records), 0, null);
    }
}

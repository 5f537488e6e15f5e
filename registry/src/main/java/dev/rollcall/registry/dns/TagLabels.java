package dev.rollcall.registry.dns;

import dev.rollcall.registry.table.TableSnapshot;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The tags of all services, which decide whether a name such as {@code _canary.service.rollcall.} exists. A snapshot is
 * indexed on the first query for such a name.
 */
final class TagLabels {
    private volatile Index index = new Index(null, Set.of());

    private record Index(@Nullable TableSnapshot snapshot, Set<String> tags) {}

    /** @param tag in the form of parsed queries */
    boolean contains(TableSnapshot snapshot, String tag) {
        Index known = index;
        if (known.snapshot() != snapshot) {
            Set<String> tags = snapshot.services().stream()
                    .flatMap(service -> service.instances().stream())
                    .flatMap(instance -> instance.tags().stream())
                    .distinct()
                    .filter(DnsRecord::isDomainName)
                    .map(DnsQuery::normalizedName)
                    .collect(Collectors.toSet());
            known = new Index(snapshot, tags);
            index = known;
        }
        return known.tags().contains(tag);
    }
}

package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.registry.core.table.Lookup.Found;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The lists that one DNS query reads. Most are in memory, so a zone reads them as values. One that is not ends the attempt with
 * {@link Pending}, and is kept for the next attempt.
 */
final class QueryData {
    /** The service of {@link NameCatalog#servers}. */
    static final String SERVERS = "consul";

    /** The serial number of the zone. */
    final long serial;

    private final BiFunction<String, String, Future<Found>> lookup;
    private final SiteDirectory sites;
    private final NameCatalog catalog;
    private Map<String, Future<?>> awaited = Map.of();
    private String site = "";
    /** The part of the last name that does not exist; null if that is no name of a service. */
    EmptyReason.@Nullable Kind missing;

    /** The label of the last service that was found, or else of the first that was asked for; empty for none. */
    String asked = "";

    /** The query has to wait for a list, or the list is unavailable. */
    static final class Pending extends RuntimeException {
        final transient Future<?> list;

        private Pending(Future<?> list) {
            super(null, null, false, false);
            this.list = list;
        }
    }

    /** @param lookup takes a site and a service */
    QueryData(BiFunction<String, String, Future<Found>> lookup, SiteDirectory sites, NameCatalog catalog, long serial) {
        this.sites = sites;
        this.lookup = lookup;
        this.catalog = catalog;
        this.serial = serial;
    }

    /** Sets the site of the name that is resolved next. Returns false if no site has this label; it is empty for none. */
    boolean enter(String label) {
        site = sites.inUse() ? label : "";
        boolean known = label.isEmpty() || sites.knows(label);
        missing = known ? null : EmptyReason.Kind.NO_SUCH_SITE;
        return known;
    }

    String site() {
        return site;
    }

    private boolean isRemote() {
        return sites.links().containsKey(site);
    }

    Found service(String name) {
        Found found = read(site.isEmpty() ? "" : site + "/", name, service -> lookup.apply(site, service));
        if (asked.isEmpty() || found.view().exists()) {
            asked = name;
        }
        if (!name.equals(SERVERS) || isRemote()) {
            return found;
        }
        List<ServiceInstance> all = new ArrayList<>(read("servers ", "", none -> catalog.servers()));
        all.addAll(found.view().instances());
        return new Found(ServiceView.of(name, 0, all, found.view().rules()), found.version(), found.incomplete());
    }

    List<ServiceInstance> node(String name) {
        return isRemote() ? List.of() : read("node ", name, catalog::node);
    }

    List<ServiceInstance> at(String address) {
        return read("at ", address, catalog::at);
    }

    boolean hasTag(String tag) {
        return !sites.links().isEmpty() || read("tag ", DnsQuery.unescaped(tag), catalog::hasTag);
    }

    @SuppressWarnings("unchecked") // the kind decides the type
    private <T> T read(String kind, String name, Function<String, Future<T>> source) {
        Future<T> known = awaited.isEmpty() ? null : (Future<T>) awaited.get(kind + name);
        Future<T> list = known == null ? source.apply(name) : known;
        if (list.succeeded()) {
            return list.result();
        }
        awaited = new HashMap<>(awaited);
        awaited.put(kind + name, list);
        throw new Pending(list);
    }
}

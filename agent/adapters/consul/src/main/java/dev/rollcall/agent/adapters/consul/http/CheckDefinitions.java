package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.TableQueries;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.register.external.ExternalServices;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Provides the field {@code Definition} of the checks of external services. Targets are only for owners, so records lack them. */
record CheckDefinitions(ExternalServices external, Lookup table, Gate gate, Semaphore reads) {
    private static final int MAX_READS = 32;
    private static final int MAX_CHARACTERS = 256 << 10;

    CheckDefinitions(ExternalServices external, Lookup table, Gate gate) {
        this(external, table, gate, new Semaphore(MAX_READS));
    }

    static String key(String service, String id, String check) {
        return service + "/" + id + "/" + check;
    }

    /** A client agent passes queries over all services on with its own credentials, so these do not tell who asks. */
    void read(RoutingContext context, CatalogView all, Consumer<Map<String, String>> respond) {
        List<ServiceView> views = all.services().services();
        read(context, gate.isAuthenticationEnabled() ? List.of() : views, respond);
    }

    /** Passes on the definitions by {@link #key}. It leaves out what the caller may not see, and what cannot be read. */
    void read(RoutingContext context, List<ServiceView> views, Consumer<Map<String, String>> respond) {
        Set<String> services = new HashSet<>();
        for (ServiceView view : views) {
            if (areIn(view)) {
                services.add(view.name());
            }
        }
        if (services.isEmpty() || table.freshness() != Freshness.CURRENT || !reads.tryAcquire()) {
            respond.accept(Map.of());
            return;
        }
        Future<Map<String, String>> found = gate.owned(ApiRequest.of(context), services)
                .compose(owned -> read(services.stream().filter(owned).toList()))
                .otherwise(Map.of())
                .andThen(ended -> reads.release());
        TableQueries.read(context, found, respond);
    }

    /** Whether a list has checks with a definition, so that its response depends on the caller. */
    static boolean areIn(ServiceView view) {
        return view.instances().stream().anyMatch(CheckDefinitions::isProbed);
    }

    private static boolean isProbed(ServiceInstance one) {
        return one.details().external()
                && one.site().isEmpty()
                && one.details().checks().stream().anyMatch(check -> !"ttl".equals(check.type()));
    }

    private Future<Map<String, String>> read(List<String> services) {
        Map<String, String> found = new ConcurrentHashMap<>();
        AtomicLong size = new AtomicLong();
        Consumer<ExternalService> add = one -> one.definition().checks().forEach(check -> {
            String key = key(one.service(), one.id(), check.id());
            String json = encode(check).encode();
            if (services.contains(one.service()) && size.addAndGet(key.length() + json.length()) < MAX_CHARACTERS) {
                found.put(key, json);
            }
        });
        String prefix = services.size() == 1 ? ExternalService.key(services.get(0), "") : ExternalService.PREFIX;
        return services.isEmpty()
                ? Future.succeededFuture(found)
                : external.scan(prefix, key -> size.get() < MAX_CHARACTERS, add).map(found);
    }

    /** Returns what {@link CheckBody} reads, without zero values; an empty object for a fixed status. */
    static JsonObject encode(CheckDefinition check) {
        JsonObject json = new JsonObject();
        CheckAction action = check.action();
        CheckTls tls = action.tls();
        if (action instanceof CheckAction.Fixed) {
            return json;
        }
        json.put(check.type().name(), action.target())
                .put("Interval", text(check.interval()))
                .put("Timeout", text(check.timeout()))
                .put("DeregisterCriticalServiceAfter", text(check.deregisterAfter()));
        if (action instanceof CheckAction.Http http) {
            json.put("Method", http.method())
                    .put("Header", http.headers())
                    .put("Body", http.body())
                    .put("DisableRedirects", !http.followRedirects());
        } else {
            json.put(check.type().name() + "UseTLS", tls != null);
        }
        if (tls != null) {
            json.put("TLSSkipVerify", !tls.verify()).put("TLSServerName", tls.serverName());
        }
        json.getMap().values().removeAll(Arrays.asList(null, "", false, Map.of()));
        return json;
    }

    /** Formats as Go does. */
    private static String text(@Nullable Duration time) {
        if (time == null || time.toSeconds() == 0) {
            return time == null ? "" : time.toMillis() + "ms";
        }
        BigDecimal seconds = BigDecimal.valueOf(time.toMillis() % 60_000, 3).stripTrailingZeros();
        String all = time.toHours() + "h" + time.toMinutesPart() + "m" + seconds.toPlainString() + "s";
        return all.replaceFirst("^0h(0m)?", "");
    }
}

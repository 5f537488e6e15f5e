package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.registry.core.history.EventType;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Split;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Sets and ends the {@link ServiceRules}. Each change replaces one rule, keeps the others, and completes when lookups at this agent show it. Thread-safe. */
public record Rules(Lookup table, ReadBarrier barrier) {
    /** Stands for the default rule in place of a service. */
    public static final String DEFAULT = "";

    private static final CompareAndRetry RETRY =
            new CompareAndRetry(5, () -> conflict("other requests change the same rules: try again"));
    private static final long CALL_TIMEOUT_MS = 5_000;
    private static final long TABLE_TIMEOUT_MS = 2_000;

    public Future<ServiceView> read(String service) {
        return service.equals(DEFAULT)
                ? Future.succeededFuture(
                        ServiceView.of(DEFAULT, 0, List.of(), table.directory().defaults()))
                : table.inspect(service).map(Lookup.Found::view);
    }

    /** @param force whether to accept a tag that no instance has yet, which is otherwise taken for a misspelling */
    public Future<ServiceView> set(Permit permit, String service, Split split, boolean force) {
        return permit.require(List.of(service)).compose(owner -> read(service)).compose(view -> {
            if (split.isEmpty()) {
                throw new InvalidServiceException(
                        "the split has no tag: give one a share, or use DELETE to end the split");
            }
            if (!force && !split.equals(view.rules().split())) {
                split.percents().keySet().forEach(tag -> requireTag(view, tag));
            }
            return change(permit, service, EventType.SPLIT, rules -> rules.withSplit(split, permit.userOrAgent()));
        });
    }

    private static void requireTag(ServiceView view, String tag) {
        if (view.instances().stream().noneMatch(instance -> instance.hasTag(tag))) {
            String reason = view.instances().isEmpty()
                    ? "the service has no instances"
                    : "no instance has the tag " + Json.encode(tag);
            throw conflict(reason + ": check the spelling, or force the split if they are yet to start");
        }
    }

    private static RequestFailedException conflict(String reason) {
        return new RequestFailedException(RequestFailedException.Kind.CONFLICT, reason);
    }

    public Future<ServiceView> endSplit(Permit permit, String service) {
        UnaryOperator<ServiceRules> ended = rules -> rules.withSplit(Split.NONE, permit.userOrAgent());
        return permit.require(List.of(service)).compose(owner -> change(permit, service, EventType.SPLIT, ended));
    }

    /**
     * @param rule null to end it
     * @param force whether to accept a site that has no link yet
     */
    public Future<ServiceView> setFailover(Permit permit, String service, @Nullable Failover rule, boolean force) {
        return (service.equals(DEFAULT) ? permit.requireAll() : permit.require(List.of(service))).compose(owner -> {
            SiteDirectory sites = table.directory();
            for (String site : rule == null ? List.<String>of() : rule.to()) {
                if (sites.isOwn(site)) {
                    throw new InvalidServiceException(
                            site + " is this site, which always comes first: name only others");
                }
                if (!force && !sites.knows(site)) {
                    throw conflict(sites.unknown(site));
                }
            }
            return change(permit, service, EventType.FAILOVER, rules -> rules.withFailover(rule, permit.userOrAgent()));
        });
    }

    /** Sets {@link ServiceRules#protectBelow}; 0 ends the rule. */
    public Future<ServiceView> setProtectBelow(Permit permit, String service, int percent) {
        UnaryOperator<ServiceRules> set = rules -> rules.withProtectBelow(percent, permit.userOrAgent());
        return permit.require(List.of(service)).compose(owner -> change(permit, service, EventType.PROTECT, set));
    }

    /** @param kind tells the history which of the rules has changed */
    private Future<ServiceView> change(
            Permit permit, String service, EventType kind, UnaryOperator<ServiceRules> change) {
        String key = service.equals(DEFAULT) ? SiteDirectory.DEFAULTS_KEY : ServiceRules.key(service);
        Function<KeyValue.TxnResult, Future<Long>> replace = read -> {
            Optional<Pair> stored = read.found().stream().findFirst();
            ServiceRules next = change.apply(
                    stored.map(pair -> ServiceRules.decode(pair.value())).orElse(ServiceRules.NONE));
            Put put = new Put(key, next.encode().put("changed", kind.text()).encode(), 0);
            long revision = stored.map(Pair::modRevision).orElse(0L);
            return next.isEmpty()
                    ? end(permit, service, revision, put)
                    : write(permit, service, new Compare(key, revision), put);
        };
        return RETRY.run(() -> run(permit, service, List.of(), new Get(key)).compose(replace))
                .compose(revision -> barrier.awaitRevision(service, revision, TABLE_TIMEOUT_MS)
                        .transform(reached -> read(service)));
    }

    /** Writes empty rules first, because a deletion cannot tell the history its user. A full store gets only the deletion. */
    private static Future<Long> end(Permit permit, String service, long revision, Put empty) {
        if (revision == 0) {
            return Future.succeededFuture(0L);
        }
        return write(permit, service, new Compare(empty.key(), revision), empty)
                .recover(cause -> cause instanceof KeyValueException refused && refused.isFull()
                        ? Future.succeededFuture(revision)
                        : Future.failedFuture(cause))
                .compose(ended -> write(permit, service, new Compare(empty.key(), ended), new Delete(empty.key())));
    }

    private static Future<Long> write(Permit permit, String service, Compare unchanged, Op operation) {
        return run(permit, service, List.of(unchanged), operation)
                .compose(result -> CompareAndRetry.ifWritten(result.succeeded(), result.revision()));
    }

    private static Future<KeyValue.TxnResult> run(Permit permit, String service, List<Compare> conditions, Op op) {
        return permit.writer(service.equals(DEFAULT) ? "*" : service)
                .write(conditions, List.of(op))
                .timeout(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
}

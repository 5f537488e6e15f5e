package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.register.StoreWriter;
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
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.StoredRules;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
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
        return require(permit, service).compose(owner -> read(service)).compose(view -> {
            if (split.isEmpty()) {
                throw new InvalidServiceException(
                        "the split has no tag: give one a share, or use DELETE to end the split");
            }
            if (!force && !split.equals(view.rules().split())) {
                split.percents().keySet().forEach(tag -> requireTag(view, tag));
            }
            return set(permit, new Setting(Setting.Kind.SPLIT, service, split.encode(), ""));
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
        return require(permit, service)
                .compose(owner -> set(permit, new Setting(Setting.Kind.SPLIT, service, null, "")));
    }

    /**
     * @param rule null to end it
     * @param force whether to accept a site that has no link yet
     */
    public Future<ServiceView> setFailover(Permit permit, String service, @Nullable Failover rule, boolean force) {
        return require(permit, service).compose(owner -> {
            requireSites(rule, force);
            return set(permit, new Setting(Setting.Kind.FAILOVER, service, rule == null ? null : rule.encode(), ""));
        });
    }

    private void requireSites(@Nullable Failover rule, boolean force) {
        SiteDirectory sites = table.directory();
        for (String site : rule == null ? List.<String>of() : rule.to()) {
            if (sites.isOwn(site)) {
                throw new InvalidServiceException(site + " is this site, which always comes first: name only others");
            }
            if (!force && !sites.knows(site)) {
                throw conflict(sites.unknown(site));
            }
        }
    }

    /** Sets {@link ServiceRules#protectBelow}; 0 ends the rule. */
    public Future<ServiceView> setProtectBelow(Permit permit, String service, int percent) {
        Setting rule = new Setting(Setting.Kind.PROTECT, service, JsonObject.of("below", percent), "");
        return require(permit, service).compose(owner -> set(permit, rule));
    }

    /** Checks that the caller may change the rules of a service, or the default rule. */
    public static Future<Void> require(Permit permit, String service) {
        return service.equals(DEFAULT) ? permit.requireAll() : permit.requireRules(service);
    }

    /** Sets or ends a rule, unless it has changed since the caller has read it. Tags and sites need not exist yet. */
    public Future<?> apply(Permit permit, SettingChange given, Applying how) {
        Setting to = given.to();
        if (!to.name().equals(DEFAULT) || to.kind() != Setting.Kind.FAILOVER) {
            DnsLabel.require("service name", to.name());
        }
        requireSites(StoredRules.decode(to.name(), null).with(to, "").rules().failover(), true);
        SettingChange complete = new SettingChange(given.from(), StoredRules.complete(to));
        return require(permit, to.name()).compose(owner -> change(permit, complete.to(), complete::isDue, how));
    }

    private Future<ServiceView> set(Permit permit, Setting rule) {
        return change(permit, rule, any -> true, Applying.PLAIN).compose(shown -> read(rule.name()));
    }

    /** @param isDue gets the stored rule of that kind */
    private Future<Void> change(Permit permit, Setting rule, Predicate<Setting> isDue, Applying how) {
        String service = rule.name();
        String key = StoredRules.key(service);
        StoreWriter writer = permit.writer(service.equals(DEFAULT) ? "*" : service);
        StoreWriter timed = (conditions, operations) ->
                writer.write(conditions, operations).timeout(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        Function<KeyValue.TxnResult, Future<Long>> replace = read -> {
            Optional<Pair> found = read.found().stream().findFirst();
            StoredRules stored =
                    StoredRules.decode(service, found.map(Pair::value).orElse(null));
            Setting current = stored.get(rule.kind());
            if (!isDue.test(current)) {
                return Future.succeededFuture(0L);
            }
            StoredRules next = stored.with(rule, permit.userOrAgent());
            boolean isClaim = current.hasValueOf(rule) && !rule.owner().isEmpty();
            Put put = new Put(
                    key,
                    next.encode(
                            isClaim ? StoredRules.OWNER_CHANGED : rule.kind().text(), how.reason()),
                    0);
            long revision = found.map(Pair::modRevision).orElse(0L);
            StoreWriter chosen = how.dryRun() ? timed.rehearsed() : timed;
            return next.rules().isEmpty() ? end(chosen, revision, put) : write(chosen, new Compare(key, revision), put);
        };
        return RETRY.run(() -> timed.write(List.of(), List.of(new Get(key))).compose(replace))
                .compose(revision -> barrier.awaitRevision(service, revision, TABLE_TIMEOUT_MS)
                        .otherwiseEmpty());
    }

    /** Writes empty rules first, because a deletion cannot tell the history its user. A full store gets only the deletion. */
    private static Future<Long> end(StoreWriter writer, long revision, Put empty) {
        if (revision == 0) {
            return Future.succeededFuture(0L);
        }
        return write(writer, new Compare(empty.key(), revision), empty)
                .recover(cause -> cause instanceof KeyValueException refused && refused.isFull()
                        ? Future.succeededFuture(revision)
                        : Future.failedFuture(cause))
                .compose(ended -> write(writer, new Compare(empty.key(), ended), new Delete(empty.key())));
    }

    private static Future<Long> write(StoreWriter writer, Compare unchanged, Op operation) {
        return writer.write(List.of(unchanged), List.of(operation))
                .compose(result -> CompareAndRetry.ifWritten(result.succeeded(), result.revision()));
    }
}

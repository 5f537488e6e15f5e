package dev.rollcall.agent.registration;

import dev.rollcall.agent.access.Permit;
import dev.rollcall.registry.local.RequestFailedException;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValueException;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.ServiceView;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sets and ends the splits of services. Each change replaces the whole split, and completes when lookups at this agent show it. Thread-safe. */
public record Splits(EndpointTable table) {
    private static final long CALL_TIMEOUT_MS = 5_000;
    private static final long TABLE_TIMEOUT_MS = 2_000;

    public Future<ServiceView> read(String service) {
        return table.inspect(service).map(found -> found.view());
    }

    /** @param force whether to accept a tag that no instance has yet, which is otherwise taken for a misspelling */
    public Future<ServiceView> set(Permit permit, String service, Split split, boolean force) {
        return permit.require(List.of(service))
                .compose(owner -> read(service))
                .compose(view -> {
                    if (split.isEmpty()) {
                        throw new InvalidServiceException(
                                "the split has no tag: give one a share, or use DELETE to end the split");
                    }
                    if (!force) {
                        split.percents().keySet().forEach(tag -> requireTag(view, tag));
                    }
                    return run(permit, service, List.of(), put(permit, service, split));
                })
                .compose(written -> shown(service, written));
    }

    private static void requireTag(ServiceView view, String tag) {
        if (view.instances().stream().noneMatch(instance -> instance.hasTag(tag))) {
            String reason = view.instances().isEmpty()
                    ? "the service has no instances"
                    : "no instance has the tag " + Json.encode(tag);
            String advice = "check the spelling, or force the split if they are yet to start";
            throw new RequestFailedException(RequestFailedException.Kind.CONFLICT, reason + ": " + advice);
        }
    }

    /** Writes an empty split first, because a deletion cannot tell the history its user. A full store gets only the deletion. */
    public Future<ServiceView> reset(Permit permit, String service) {
        String key = ServiceRules.key(service);
        Function<List<KeyValue.Compare>, Future<KeyValue.TxnResult>> delete =
                conditions -> run(permit, service, conditions, new KeyValue.Delete(key));
        Supplier<Future<KeyValue.TxnResult>> end =
                () -> run(permit, service, List.of(), put(permit, service, Split.NONE))
                        .compose(
                                ended -> delete.apply(List.of(new KeyValue.Compare(key, ended.revision()))),
                                cause -> cause instanceof KeyValueException refused && refused.isFull()
                                        ? delete.apply(List.of())
                                        : Future.failedFuture(cause));
        return permit.require(List.of(service))
                .compose(owner -> run(permit, service, List.of(), new KeyValue.Get(key)))
                .compose(stored ->
                        stored.found().isEmpty() ? read(service) : end.get().compose(ended -> shown(service, ended)));
    }

    private static KeyValue.Op put(Permit permit, String service, Split split) {
        ServiceRules rules = ServiceRules.NONE.withSplit(split, permit.userOrAgent());
        return new KeyValue.Put(ServiceRules.key(service), rules.encode().encode(), 0);
    }

    private static Future<KeyValue.TxnResult> run(
            Permit permit, String service, List<KeyValue.Compare> conditions, KeyValue.Op operation) {
        return permit.writer(service)
                .write(conditions, List.of(operation))
                .timeout(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private Future<ServiceView> shown(String service, KeyValue.TxnResult written) {
        return table.awaitRevision(service, written.revision(), TABLE_TIMEOUT_MS)
                .transform(reached -> read(service));
    }
}

package dev.rollcall.agent.adapters.http.instances;

import dev.rollcall.agent.adapters.http.discovery.RequestBody;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.discovery.registration.Applying;
import dev.rollcall.agent.discovery.registration.ExternalRegistrar;
import dev.rollcall.agent.discovery.registration.Rules;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Handlers of {@code /v1/settings}, with which {@code rollcall apply} changes rules and external services. */
record SettingHandlers(Rules rules, ExternalRegistrar external) {
    static final List<String> CHANGE_FIELDS = List.of("changes", "reason", "dryRun");
    static final List<String> COMPLETE_FIELDS = List.of("instances");

    private static final int MAX_ITEMS = 50;

    /** The changes run at the same time. After a failure, any of the others may have been made. */
    Future<JsonObject> change(RoutingContext context, RequestBody body) {
        Permit permit = Permit.of(ApiRequest.of(context));
        Applying how = new Applying(body.text("reason"), body.flag("dryRun"));
        List<SettingChange> changes =
                items(body, "changes").stream().map(SettingChange::decode).toList();
        List<Future<?>> made = new ArrayList<>();
        for (SettingChange change : changes) {
            made.add(Future.succeededFuture(change)
                    .compose(one -> apply(permit, one, how).mapEmpty())
                    .recover(cause -> Future.failedFuture(
                            DiscoveryErrors.ofChange(cause) instanceof RejectedException refused
                                    ? new RejectedException(
                                            refused.status(),
                                            JsonReader.shortened(change.to().title()) + ": " + refused.getMessage())
                                    : cause)));
        }
        return Future.join(made).map(JsonObject.of("changes", changes.size()));
    }

    private static List<JsonReader> items(RequestBody body, String field) {
        List<JsonReader> items = body.require(field).children(field);
        if (items.size() > MAX_ITEMS) {
            throw RequestBody.invalid("a request has at most " + MAX_ITEMS + " " + field);
        }
        return items;
    }

    private Future<?> apply(Permit permit, SettingChange change, Applying how) {
        Setting to = change.to();
        if (to.kind().isRule()) {
            return rules.apply(permit, change, how);
        }
        if (to.kind() != Setting.Kind.EXTERNAL) {
            throw RequestBody.invalid("this route changes only split, protect, failover and external");
        }
        JsonObject given = to.value();
        return external.apply(
                permit,
                change,
                given == null ? null : parse(given),
                stored -> stored == null ? to.absent() : settingOf(stored),
                how);
    }

    /** Returns definitions as they would be stored, with their defaults and ids. */
    Future<JsonObject> complete(RoutingContext context, RequestBody body) {
        JsonArray results = new JsonArray();
        for (JsonReader given : items(body, "instances")) {
            try {
                results.add(JsonObject.of("value", completed(given.source()).value()));
            } catch (InvalidServiceException | RejectedException invalid) {
                results.add(JsonObject.of(
                        "problem", String.valueOf(invalid.getMessage()).replaceFirst("^the body: ", "")));
            }
        }
        return Future.succeededFuture(JsonObject.of("instances", results));
    }

    /** Returns an element of the list of definitions. */
    static JsonObject encode(ExternalService stored) {
        Setting setting = settingOf(stored);
        JsonObject value = Objects.requireNonNull(setting.value());
        boolean portable;
        try {
            portable = completed(value).hasValueOf(setting);
        } catch (InvalidServiceException | RejectedException onlyOfConsul) {
            portable = false;
        }
        return JsonObject.of("value", value, "owner", stored.owner(), "portable", portable);
    }

    private static ServiceDefinition parse(JsonObject given) {
        return ExternalBody.parse(new RequestBody(given, ExternalBody.FIELDS));
    }

    private static Setting completed(JsonObject given) {
        ExternalService service = new ExternalService(parse(given), ExternalService.DEFAULT_NODE, "", "");
        return settingOf(ExternalService.decode(new KeyValue.Pair(service.key(), service.encode(), 0, 0, 0)));
    }

    private static Setting settingOf(ExternalService one) {
        JsonObject value = ExternalBody.encode(one, true);
        value.getMap().remove("node", ExternalService.DEFAULT_NODE);
        return new Setting(Setting.Kind.EXTERNAL, one.service() + "/" + one.id(), value, one.owner());
    }
}

package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/** Tells a caller as whom it acts and what it may change, so that the web page offers nothing that would be refused. */
public final class CallerReport {
    private CallerReport() {}

    /** @param services labels */
    public static Future<JsonObject> of(Gate gate, ApiRequest http, List<String> services) {
        List<String> asked = services.stream()
                .flatMap(service -> Stream.of(service, Roles.RULES_OF + service))
                .toList();
        return gate.effectiveRights(
                http,
                (user, rights) -> rights.coversAll(Rights.Action.WRITE)
                        .compose(all -> (all ? GrantedRights.UNLIMITED : rights)
                                .select(Rights.Action.WRITE, asked)
                                .map(writes -> JsonObject.of(
                                        "user",
                                        user,
                                        "all",
                                        all,
                                        "services",
                                        services.stream().filter(writes).toList(),
                                        "rules",
                                        services.stream()
                                                .filter(one -> writes.test(one) || writes.test(Roles.RULES_OF + one))
                                                .toList()))));
    }
}

package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalService;
import io.vertx.core.Future;
import java.util.List;

/** The services of this agent as a request may see them. */
public final class LocalViews {
    private LocalViews() {}

    /** Returns those that the request may read. The checks of those that it may not write lack targets, notes and outputs. */
    public static Future<List<LocalService>> of(ApiRequest request, LocalInstances instances, Gate gate) {
        // The caller first: that can show that authentication is enabled, which changes the records.
        return gate.owned(request, List.of())
                .compose(identified -> instances.list())
                .compose(all -> ReadScope.of(request).filter(all, LocalViews::name))
                .compose(readable -> gate.owned(
                                request, readable.stream().map(LocalViews::name).toList())
                        .map(owned -> readable.stream()
                                .map(local -> owned.test(name(local)) ? local : concealed(local))
                                .toList()));
    }

    public static String name(LocalService local) {
        return local.instance().service();
    }

    private static CheckView concealed(CheckView check) {
        CheckView.Description full = check.description();
        CheckView.Description shown = new CheckView.Description(full.name(), "", full.tag());
        return new CheckView(check.id(), shown, check.type(), "", check.status(), check.since(), "", null);
    }

    private static LocalService concealed(LocalService local) {
        return new LocalService(
                local.instance(),
                local.addressKnown(),
                local.configured(),
                local.maintenance(),
                local.state(),
                local.leaseId(),
                local.ttlRemainingSeconds(),
                local.checks().stream().map(LocalViews::concealed).toList(),
                local.refusal(),
                local.ownAddress());
    }

    /** Whether a request has registered an instance with an id that is unique only in its service. Other services can have it too. */
    public static boolean sharesIds(LocalService local) {
        return !local.configured()
                && local.instance().id().equals(Labels.of(local.instance().registeredId()));
    }

    /** Returns the instances that an id without a service means: those that share their ids count only if there is no other. */
    public static List<LocalService> ownersOfId(List<LocalService> found) {
        List<LocalService> unique =
                found.stream().filter(one -> !sharesIds(one)).toList();
        return unique.isEmpty() ? found : unique;
    }
}

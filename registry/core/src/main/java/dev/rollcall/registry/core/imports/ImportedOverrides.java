package dev.rollcall.registry.core.imports;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.imports.ImportWriter.Write;
import dev.rollcall.registry.core.register.InstanceRequest;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Applies what operators have set for imported instances. Their records have it, so another importer continues with it. Confined to its loop. */
final class ImportedOverrides {
    /** The wall clock can be set meanwhile. */
    private static final long MAX_DELAY_MS = 60_000;

    private final EventLoop loop;
    private final Consumer<String> onDue;
    private final Map<String, Due> next = new HashMap<>();

    private record Due(Instant time, long timer) {}

    /** @param onDue gets a service in which an override may have ended */
    ImportedOverrides(EventLoop loop, Consumer<String> onDue) {
        this.loop = loop;
        this.onDue = onDue;
    }

    /** Returns an instance with the override of its record, and with the change that an accepted request in it has. */
    ServiceInstance apply(ServiceInstance own, Write stored) {
        InstanceOverride override = stored.instance().details().override();
        InstanceUsers users = stored.instance().details().users();
        InstanceRequest request = stored.request();
        if (request == null && override.isEmpty() && users.equals(InstanceUsers.NONE)) {
            return own;
        }
        Instant now = Instant.ofEpochMilli(loop.currentTimeMillis());
        if (request != null && request.reply() != null) {
            OverrideChange change = request.change().receivedAt(now);
            InstanceOverride changed = override.change(change.set(), change.ended());
            if (!Objects.equals(changed.maintenance(), override.maintenance())) {
                users = InstanceUsers.of(users.registration(), change.user());
            } else if (!changed.equals(override)) {
                users = InstanceUsers.of(change.user(), users.drain());
            }
            override = changed;
        }
        override = override.at(now);
        override.nextEnd().ifPresent(end -> wake(own.service(), now, end));
        ServiceInstance set = override.applyTo(own.withDetails(own.details().withUsers(users)));
        String drain = override.maintenance();
        return drain == null
                ? set
                : set.withStatus(Status.DRAINING).withDetails(set.details().withReason(PlainText.escape(drain)));
    }

    private void wake(String service, Instant now, Instant end) {
        Instant time = Collections.min(List.of(end, now.plusMillis(MAX_DELAY_MS)));
        Due earlier = next.get(service);
        if (earlier != null && !earlier.time().isAfter(time)) {
            return;
        }
        if (earlier != null) {
            loop.cancel(earlier.timer());
        }
        long timer = loop.after(Duration.between(now, time).toMillis() + 1, () -> {
            next.remove(service);
            onDue.accept(service);
        });
        next.put(service, new Due(time, timer));
    }

    void clear() {
        next.values().forEach(due -> loop.cancel(due.timer()));
        next.clear();
    }
}

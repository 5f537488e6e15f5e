package dev.rollcall.registry.core.agents;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.ServiceUsers;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Keeps the {@link ServiceUsers} of a large cluster equal to the records of its agents. It reads them only after a change. Confined to its loop. */
final class UserCount {
    /** Agents report their uses within about this time. */
    private static final long DELAY_MS = 30_000;

    private static final int MAX_SERVICES = 100_000;

    private final EventLoop loop;
    private final KeyValue store;
    private long timer = -1;

    UserCount(EventLoop loop, KeyValue store) {
        this.loop = loop;
        this.store = store;
    }

    /** The records of this many running agents have changed. */
    void changed(int agents) {
        if (agents > ServiceUsers.FEW && timer == -1) {
            timer = loop.after(DELAY_MS, () -> {
                timer = -1;
                Tally tally = new Tally();
                store.scan(AgentRecord.PREFIX, false, page -> page.forEach(tally::add))
                        .compose(listed -> write(ServiceUsers.of(tally.agents, tally.byService, tally.usingAny)
                                .encode()))
                        .onFailure(cause -> loop.run(() -> changed(agents)));
            });
        }
    }

    private Future<?> write(String value) {
        return store.txn(List.of(), List.of(new KeyValue.Get(ServiceUsers.KEY)), List.of())
                .compose(read ->
                        read.found().stream().anyMatch(stored -> stored.value().equals(value))
                                ? Future.succeededFuture(read)
                                : store.txn(List.of(), List.of(new Put(ServiceUsers.KEY, value, 0)), List.of()));
    }

    void stop() {
        loop.cancel(timer);
        timer = -1;
    }

    private static final class Tally {
        final Map<String, Long> byService = new HashMap<>();
        long agents;
        long usingAny;

        void add(Pair pair) {
            AgentRecord agent = pair.key().endsWith(AgentRecord.ALIVE) ? null : AgentRecord.decode(pair.value());
            if (agent == null || agent.vanished() != null) {
                return;
            }
            agents++;
            if (agent.usesMore() || byService.size() >= MAX_SERVICES) {
                usingAny++;
            } else {
                agent.uses().forEach(service -> byService.merge(service, 1L, Long::sum));
            }
        }
    }
}

package dev.rollcall.agent.consul;

import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.agent.client.KeyRange;
import dev.rollcall.agent.client.RangePages;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** All sessions, or those of one node. */
public final class SessionList extends ListSource {
    private final @Nullable String node;

    /** @param node name of a node; null for all */
    public SessionList(EtcdClient client, @Nullable String node, boolean stale) {
        super(new RangePages(client, KeyRange.prefix(StoreKeys.SESSIONS), false, stale));
        this.node = node;
    }

    @Override
    public Future<List<?>> next() {
        return pages.next()
                .map(page -> page.stream()
                        .map(Session::decode)
                        .filter(Objects::nonNull)
                        .filter(session -> node == null || session.isOf(node))
                        .map(Session::toJson)
                        .toList());
    }
}

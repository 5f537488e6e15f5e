package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.TableReview;
import dev.rollcall.registry.platform.loop.EventLoop;

/**
 * Counts the agents of an etcd, which does not tell their number as voters do. The table needs it before an outage, to pace its
 * probes. However many agents there are, all of them together count at most once in two seconds. Confined to its loop.
 */
final class FleetCount {

    private static final long MS_PER_KEY = 1_000;

    /** Each running agent has a record, and a key under its lease. */
    private static final int KEYS_PER_AGENT = 2;

    private final EventLoop loop;
    private final KeyValue store;
    private final TableReview review;
    private long nextMs = Long.MIN_VALUE;

    FleetCount(EventLoop loop, KeyValue store, TableReview review) {
        this.loop = loop;
        this.store = store;
        this.review = review;
    }

    void refreshIfDue() {
        if (loop.monotonicMs() < nextMs || store.pacing().crowd().agents() > 0) {
            return;
        }
        var records =
                new KeyValue.Range(AgentRecord.PREFIX, AgentRecord.PREFIX + Character.MAX_VALUE, 1, true, 0, true);
        loop.timed(store.sample(records, 0)).onSuccess(sample -> {
            boolean isEtcd = sample.storeId() == 0;
            review.assumeFleetSize(isEtcd ? sample.keys() / KEYS_PER_AGENT : 0);
            nextMs = isEtcd ? loop.monotonicMs() + sample.keys() * MS_PER_KEY : Long.MAX_VALUE;
        });
    }
}

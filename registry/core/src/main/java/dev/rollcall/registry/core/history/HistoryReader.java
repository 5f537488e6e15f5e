package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Page;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Range;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the history from the store. Thread-safe. */
public record HistoryReader(EventLoop loop, KeyValue store) {
    /** Maximum number of events in one result. */
    public static final int MAX_EVENTS = 1_000;

    private static final int PAGE_BLOCKS = 50;
    /** Maximum number of pages read for one result. */
    private static final int MAX_PAGES = 50;

    /**
     * What to read.
     *
     * @param service null for the latest events of all services
     * @param instance label or registered id of an instance; null for all
     * @param sinceMs time of the oldest event, in milliseconds since 1970
     * @param untilMs time of the newest event
     * @param before reads events with a lower {@link HistoryEvent#sequence}; {@link Long#MAX_VALUE} for the newest
     * @param limit maximum number of events, at most {@link #MAX_EVENTS}
     */
    public record Query(
            @Nullable String service, @Nullable String instance, long sinceMs, long untilMs, long before, int limit) {
        boolean matches(HistoryEvent event) {
            return event.sequence() < before
                    && event.untilMs() >= sinceMs
                    && event.timeMs() <= untilMs
                    && (instance == null
                            || instance.equalsIgnoreCase(event.change().instance())
                            || instance.equalsIgnoreCase(event.change().registeredId()));
        }
    }

    /**
     * Events, newest first.
     *
     * @param next the value of {@link Query#before} for the following events; 0 if there are none
     * @param stale whether the store has no quorum, so that the latest events may be missing
     */
    public record Result(List<HistoryEvent> events, long next, boolean stale) {}

    /** Reads events. Without a quorum, it reads what one member has. */
    public Future<Result> read(Query query) {
        // An executor for each call, so that a long read does not delay others on the same event loop.
        TimedStore timed = new TimedStore(loop.callersLoop(), store);
        return Read.run(timed, query, false).recover(unavailable -> Read.run(timed, query, true));
    }

    /** One execution of a query. */
    private record Read(TimedStore store, Query query, boolean stale, List<HistoryEvent> events) {
        static Future<Result> run(TimedStore store, Query query, boolean stale) {
            Read read = new Read(store, query, stale, new ArrayList<>());
            String service = query.service() == null ? Block.TIMELINE : query.service();
            long before = Math.min(query.before(), Block.MAX_SEQUENCE + 1);
            return before <= 1 ? read.result(0) : read.next(Block.range(service, before, PAGE_BLOCKS, stale), 1);
        }

        private Future<Result> next(Range range, int pageNumber) {
            return store.page(range).compose(page -> add(range, page, pageNumber));
        }

        private Future<Result> add(Range range, Page page, int pageNumber) {
            long oldest = 0;
            for (Pair pair : page.pairs()) {
                Block block = Block.parse(pair.key());
                if (block == null) {
                    continue;
                }
                if (block.timeMs() + FrequentChanges.PERIOD_MS < query.sinceMs()) {
                    return result(0);
                }
                for (HistoryEvent event : Block.decode(pair.value())) {
                    if (query.matches(event)) {
                        events.add(event);
                        if (events.size() == query.limit()) {
                            return result(event.sequence());
                        }
                    }
                }
                oldest = block.sequence();
            }
            if (!page.more() || page.pairs().isEmpty()) {
                return result(0);
            }
            if (pageNumber == MAX_PAGES) {
                return result(oldest);
            }
            String last = page.pairs().get(page.pairs().size() - 1).key();
            return next(new Range(last + '\0', range.to(), range.limit(), false, 0, stale), pageNumber + 1);
        }

        private Future<Result> result(long next) {
            return Future.succeededFuture(new Result(List.copyOf(events), next, stale));
        }
    }
}

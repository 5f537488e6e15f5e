package dev.rollcall.agent.xds;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** The sources that the streams of one event loop share. Confined to that loop. */
final class Feeds {
    /** Memory of a feed without its endpoints, which are a fraction of their instances in the table. */
    private static final int FEED_BYTES = 1_000;

    private final Map<String, ServiceFeed> feeds = new HashMap<>();
    private final Function<String, ServiceFeed> create;
    private final ServiceDirectory directory;
    private final LongConsumer reserve;

    /** @param reserve see {@link XdsService#reserve} */
    Feeds(Function<String, ServiceFeed> create, ServiceDirectory directory, LongConsumer reserve) {
        this.create = create;
        this.directory = directory;
        this.reserve = reserve;
    }

    ServiceDirectory directory() {
        return directory;
    }

    /** @throws Requests.RefusedException if there is no memory for another service */
    ServiceFeed follow(String service, Runnable listener) {
        if (!feeds.containsKey(service)) {
            reserve.accept(FEED_BYTES);
        }
        ServiceFeed feed = feeds.computeIfAbsent(service, create);
        feed.add(listener);
        return feed;
    }

    void leave(String service, Runnable listener) {
        ServiceFeed feed = feeds.get(service);
        if (feed != null && feed.remove(listener)) {
            feeds.remove(service);
            reserve.accept(-FEED_BYTES);
        }
    }
}

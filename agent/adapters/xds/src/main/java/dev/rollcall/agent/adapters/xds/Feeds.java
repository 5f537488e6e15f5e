package dev.rollcall.agent.adapters.xds;

import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.Target;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The sources that the streams of one event loop share. Confined to that loop. */
final class Feeds {
    /** Memory of a feed without its endpoints, which are a fraction of their instances in the table. */
    private static final int FEED_BYTES = 1_000;

    private final Map<List<Target>, TargetResources> feeds = new HashMap<>();
    private final XdsService xds;
    final ServiceDirectory directory;

    Feeds(XdsService xds, ServiceDirectory directory) {
        this.xds = xds;
        this.directory = directory;
    }

    /**
     * @throws XdsRequests.RefusedException if there is no memory for another feed
     * @throws Targets.LimitException if there is none for another subset
     */
    TargetResources follow(List<Target> candidates, Runnable listener) {
        TargetResources feed = feeds.get(candidates);
        if (feed == null) {
            xds.reserve(FEED_BYTES);
            try {
                feed = xds.newFeed(candidates);
            } catch (Targets.LimitException e) {
                xds.reserve(-FEED_BYTES);
                throw e;
            }
            feeds.put(candidates, feed);
        }
        feed.add(listener);
        return feed;
    }

    void leave(List<Target> candidates, Runnable listener) {
        TargetResources feed = feeds.get(candidates);
        if (feed != null && feed.remove(listener)) {
            feeds.remove(candidates);
            xds.reserve(-FEED_BYTES);
        }
    }
}

package dev.rollcall.agent.xds;

import com.google.protobuf.ByteString;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One name that a stream has subscribed to, for one or more types. Confined to the event loop of the stream. */
final class Watch {
    /** Memory of a watch with its entries in the stream and the feed, without the text of its name. */
    private static final int BYTES = 300;

    final String name;
    final String service;
    final Set<ResourceType> types = EnumSet.noneOf(ResourceType.class);

    /** The protocol in the last cluster that was sent by name. */
    Protocol sentProtocol = Protocol.HTTP;

    /** Whether the stream has sent endpoints, so that an empty list is a change. */
    boolean hadEndpoints;

    private final Feeds feeds;
    private final Runnable listener;
    private @Nullable ServiceFeed feed;
    private boolean denied;

    Watch(String name, Feeds feeds, Consumer<Watch> onChange) {
        this.name = name;
        this.service = Requests.service(name);
        this.feeds = feeds;
        this.listener = () -> onChange.accept(this);
    }

    static long bytes(String name) {
        return BYTES + 2L * name.length();
    }

    /** Follows the service if the client may read it. Otherwise it has no endpoints. Returns whether that is news. */
    boolean setPermitted(boolean permitted) {
        if (types.isEmpty() || (permitted ? feed != null : denied)) {
            return false;
        }
        close();
        denied = !permitted;
        feed = permitted ? feeds.follow(service, listener) : null;
        if (isKnown()) {
            listener.run();
        }
        return true;
    }

    boolean isKnown() {
        return denied || (feed != null && feed.isKnown());
    }

    Protocol protocol() {
        return feed == null ? Protocol.HTTP : feed.protocol();
    }

    /** See {@link ServiceFeed#localities}. */
    ByteString localities(String zone) {
        return feed == null ? ByteString.EMPTY : feed.localities(zone);
    }

    void close() {
        if (feed != null) {
            feeds.leave(service, listener);
            feed = null;
        }
    }
}

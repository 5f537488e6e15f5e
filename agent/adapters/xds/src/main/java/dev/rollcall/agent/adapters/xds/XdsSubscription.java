package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.xds.Resources.Traits;
import dev.rollcall.registry.model.Resilience;
import dev.rollcall.registry.model.Target;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One name that a stream has subscribed to, for one or more types. Confined to the event loop of the stream. */
final class XdsSubscription {
    /** Memory of a watch with its entries in the stream and the feed, without the text of its name. */
    private static final int BYTES = 300;

    final String name;
    final List<Target> candidates;
    final Set<ResourceType> types = EnumSet.noneOf(ResourceType.class);

    /** The traits of the last cluster that was sent by name. */
    Traits sentTraits = Traits.NONE;

    int sentEjectionPercent = Resilience.MAX_EJECTION_PERCENT;

    /** The weights in the last listener that was sent. */
    Map<String, Integer> sentParts = Map.of();

    /** Whether the stream has sent endpoints, so that an empty list is a change. */
    boolean hadEndpoints;

    private final Feeds feeds;
    private final Runnable listener;
    private @Nullable TargetResources feed;
    /** The candidates that the client may read; null before the first check. */
    private @Nullable List<Target> permitted;

    XdsSubscription(String name, Feeds feeds, Consumer<XdsSubscription> onChange) {
        this.name = name;
        this.candidates = XdsRequests.candidates(name);
        this.feeds = feeds;
        this.listener = () -> onChange.accept(this);
    }

    static long bytes(String name) {
        return (BYTES + 2L * name.length()) * XdsRequests.candidates(name).size();
    }

    /** Follows the candidates that the client may read. Without any, it has no endpoints. Returns whether that is news. */
    boolean setPermitted(Predicate<Target> allowed) {
        List<Target> next = candidates.stream().filter(allowed).toList();
        if (types.isEmpty() || next.equals(permitted)) {
            return false;
        }
        TargetResources followed = next.isEmpty() ? null : feeds.follow(next, listener);
        close();
        permitted = next;
        feed = followed;
        if (isKnown()) {
            listener.run();
        }
        return true;
    }

    boolean isDenied() {
        return permitted != null && permitted.isEmpty();
    }

    boolean isKnown() {
        return isDenied() || (feed != null && feed.isKnown());
    }

    Traits traits() {
        return feed == null ? Traits.NONE : feed.traits();
    }

    int ejectionPercent() {
        return feed == null ? Resilience.MAX_EJECTION_PERCENT : feed.ejectionPercent();
    }

    /** See {@link TargetResources#localities}. */
    ByteString localities(Assignments.Audience audience) {
        return feed == null ? ByteString.EMPTY : feed.localities(audience);
    }

    Map<String, Integer> parts(String zone) {
        return feed == null ? Map.of() : feed.parts(zone);
    }

    void close() {
        if (feed != null && permitted != null) {
            feeds.leave(permitted, listener);
            feed = null;
        }
    }
}

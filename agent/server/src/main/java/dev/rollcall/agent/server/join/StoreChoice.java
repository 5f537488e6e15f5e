package dev.rollcall.agent.server.join;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.api.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the store that a client agent follows if its endpoints belong to several. Has no clock and no I/O.
 *
 * <p>A store that has data and a leader replaces one that no longer responds, because that is what a restore looks like. A
 * store that has run beside the followed one does not, unless {@code --join} names no other. A newly founded store never does:
 * it has no users and no rules, and is what a voter without its data directory starts.
 */
final class StoreChoice {
    /** Stores that had a leader at the same time as the followed one. */
    private final Map<StoreEndpoint, StoreView> rivals = new HashMap<>();

    private @Nullable StoreView followed;
    /** Whether the followed store was compared with all endpoints of {@code --join}. */
    private boolean settled;

    /** Returns the last view of the followed store; null before the first choice. */
    @Nullable
    StoreView followed() {
        return followed;
    }

    /** Returns whether a view shows the followed store beyond doubt, and then remembers it. */
    boolean confirm(StoreView view) {
        boolean same = followed != null && view.continues(followed);
        if (same) {
            followed = view;
        }
        return same;
    }

    /** Keeps the members of the followed store current, by which a store without an id is recognized. */
    void membersChanged(List<Member> members) {
        StoreView last = followed;
        Stream<Long> ids = members.stream().map(Member::getID);
        if (last != null && ids.filter(last.memberIds()::contains).count() > 1) {
            followed = last.withMembers(members);
        }
    }

    /**
     * Returns a view of the store to follow: one of {@code views}, or the last one of the followed store.
     *
     * @param views not empty
     * @param complete whether all endpoints of {@code --join} are accounted for
     */
    StoreView choose(List<StoreView> views, boolean complete) {
        boolean responds = followed != null && views.stream().anyMatch(view -> isFollowed(view) && !isNew(view));
        List<StoreView> candidates = new ArrayList<>(views);
        if (settled || !responds) {
            candidates.removeIf(this::isNew);
        }
        if (followed != null && !responds && (!complete || candidates.isEmpty())) {
            candidates.add(followed.withoutLeader());
        }
        StoreView best = Collections.max(
                candidates,
                Comparator.comparing((StoreView view) -> candidates.stream().noneMatch(view::repeatsFoundingOf))
                        // The followed store may have been written since it was last seen.
                        .thenComparing(view -> !view.isEmpty() || !views.contains(view))
                        .thenComparing(view -> !isRival(view))
                        .thenComparing(StoreView::hasLeader)
                        .thenComparing(view -> settled && isFollowed(view))
                        .thenComparingLong(StoreView::revision)
                        .thenComparingLong(StoreView::clusterId));
        settled = complete || (settled && isFollowed(best));
        followed = best;
        rivals.values().removeIf(best::isSameCluster);
        for (StoreView view : views) {
            if (best.hasLeader() && view.hasLeader() && !isFollowed(view)) {
                rivals.put(view.endpoint(), view);
            }
        }
        return best;
    }

    /** Whether a view shows a store that was founded in place of the followed one. */
    boolean isNew(StoreView view) {
        return followed != null && view.isNewSince(followed) && !followed.repeatsFoundingOf(view);
    }

    private boolean isFollowed(StoreView view) {
        return followed != null && view.isSameCluster(followed);
    }

    private boolean isRival(StoreView view) {
        return rivals.values().stream().anyMatch(view::continues);
    }
}

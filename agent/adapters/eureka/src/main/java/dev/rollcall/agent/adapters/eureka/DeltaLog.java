package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.adapters.eureka.Listed.Action;
import dev.rollcall.registry.core.table.ServiceView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Follows all services, and keeps the last change of each instance for deltas. Has no clock and no I/O, and is confined to one thread.
 *
 * <p>A request for a delta names no position. So, as in Eureka, a delta has the changes of the last three minutes, and a client compares
 * the number of its instances with a hash. That reveals a missed deletion, but not a missed replacement. {@link Readers} knows which
 * addresses have been away for too long. For a client that shares its address, a delta also has the last additions of any age, without the
 * deletions of their time. The client then has too many instances, and reads all.
 */
final class DeltaLog {

    static final long RETENTION_MS = 180_000;
    static final int LAST_ADDITIONS = 32;

    private final long maxDeletedBytes;

    /** See {@link Encoding}. */
    final boolean ownNamesOnly;

    /** In the order of their changes. */
    private final Map<Key, Change> changes = new LinkedHashMap<>();

    private Map<String, Translated> services = Map.of();
    private @Nullable State state;
    private long completeFromMs;

    /** @param completeFromMs the delta has all additions and modifications that were noticed from this time on */
    record State(ApplicationListing all, ApplicationListing delta, long completeFromMs) {}

    private record Translated(ServiceView view, Application application) {}

    private record Key(String service, String name, String id) {

        Key(Application application, Listed listed) {
            this(application.service(), application.name(), listed.id());
        }
    }

    private record Change(Listed listed, long timeMs) {

        boolean isDeletion() {
            return listed.action() == Action.DELETED;
        }
    }

    /** @param maxDeletedBytes limit of the deleted instances, which the table no longer holds */
    DeltaLog(long maxDeletedBytes, boolean ownNamesOnly) {
        this.ownNamesOnly = ownNamesOnly;
        this.maxDeletedBytes = maxDeletedBytes;
    }

    /**
     * Returns the lists for these services. A list that has not changed is the same object.
     *
     * @param version that of a changed list, unless an earlier one had it
     */
    @SuppressWarnings("ReferenceEquality") // an unchanged service is the same object
    State update(List<ServiceView> views, long nowMs, long version) {
        State before = state;
        Map<String, Translated> next = new LinkedHashMap<>();
        boolean changed = before == null || views.size() != services.size();
        for (ServiceView view : views) {
            Translated known = services.get(view.name());
            boolean same = known != null && known.view() == view;
            next.put(view.name(), same ? known : new Translated(view, Application.of(view, ownNamesOnly)));
            changed |= !same;
        }
        if (before == null) {
            begin(next.values(), nowMs);
        } else if (changed) {
            changed = compare(next, nowMs);
        }
        services = next;
        if (!trim(nowMs) && !changed && before != null) {
            return before;
        }
        long higher =
                before == null ? version : Math.max(version, before.delta().version() + 1);
        ApplicationListing all = changed || before == null
                ? ApplicationListing.of(
                        higher,
                        next.values().stream().map(Translated::application).toList())
                : before.all();
        state = new State(all, new ApplicationListing(higher, all.hash(), delta()), completeFromMs);
        return state;
    }

    /** Earlier changes are unknown, but the indexes tell which services have had the last ones. */
    private void begin(Collection<Translated> all, long nowMs) {
        completeFromMs = nowMs;
        List<Application> latest = all.stream()
                .sorted(Comparator.comparingLong(one -> one.view().index()))
                .skip(Math.max(0, all.size() - LAST_ADDITIONS))
                .map(Translated::application)
                .toList();
        for (Application application : latest) {
            application.instances().forEach(one -> note(new Key(application, one), one, nowMs - RETENTION_MS));
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean compare(Map<String, Translated> next, long nowMs) {
        Map<Key, Listed> former = new LinkedHashMap<>();
        services.forEach((name, known) -> {
            if (next.get(name) != known) {
                known.application().instances().forEach(one -> former.put(new Key(known.application(), one), one));
            }
        });
        boolean changed = false;
        for (Translated now : next.values()) {
            for (Listed listed : services.get(now.view().name()) == now
                    ? List.<Listed>of()
                    : now.application().instances()) {
                Key key = new Key(now.application(), listed);
                Listed earlier = former.remove(key);
                if (!listed.equals(earlier)) {
                    // A client may have missed the deletion, and Node's does not replace what it has by an addition.
                    boolean isNew = earlier == null && !changes.containsKey(key);
                    note(key, isNew ? listed : listed.as(Action.MODIFIED), nowMs);
                    changed = true;
                }
            }
        }
        former.forEach((key, gone) -> note(key, gone.as(Action.DELETED), nowMs));
        return changed || !former.isEmpty();
    }

    private void note(Key key, Listed listed, long timeMs) {
        changes.remove(key);
        changes.put(key, new Change(listed, timeMs));
    }

    /** Returns whether it has dropped a change. */
    private boolean trim(long nowMs) {
        int size = changes.size();
        long additions =
                changes.values().stream().filter(change -> !change.isDeletion()).count();
        long deletedBytes = changes.values().stream()
                .filter(Change::isDeletion)
                .mapToLong(change -> change.listed().instance().heapBytes())
                .sum();
        for (Iterator<Change> eldest = changes.values().iterator(); eldest.hasNext(); ) {
            Change change = eldest.next();
            boolean old = nowMs - change.timeMs() >= RETENTION_MS;
            if (change.isDeletion() && (old || deletedBytes > maxDeletedBytes)) {
                deletedBytes -= change.listed().instance().heapBytes();
                eldest.remove();
            } else if (old && additions > LAST_ADDITIONS) {
                additions--;
                completeFromMs = Math.max(completeFromMs, change.timeMs() + 1);
                eldest.remove();
            }
        }
        return changes.size() != size;
    }

    /** Deletions come last. Java's client drops an application that is empty for a moment, and then adopts all that the delta has of it. */
    private List<Application> delta() {
        Map<String, Application> byName = new TreeMap<>();
        changes.forEach((key, change) -> byName.computeIfAbsent(
                        key.name(), name -> new Application(key.service(), name, new ArrayList<>()))
                .instances()
                .add(change.listed()));
        byName.values().forEach(application -> application.instances().sort(Comparator.comparing(Listed::action)));
        return List.copyOf(byName.values());
    }
}

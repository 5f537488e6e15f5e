package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;

import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import dev.rollcall.storage.apply.ReferenceModel;
import dev.rollcall.storage.mvcc.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** One watch across its streams. It must get exactly the matching events of the reference model, in order and in whole revisions. */
final class CheckedWatch {
    private final Simulation world;
    private final ReferenceModel model;
    private final WatchCreateRequest request;
    private final KeyInterval keys;

    /** Not 0 if the keys of this lease are watched instead. */
    private final long lease;

    private final List<Event> fragments = new ArrayList<>();

    /** The first revision that the client has not got; 0 until the member has chosen it. */
    private long next;

    private boolean compacted;

    /** @param ofAgent whether it may be of a lease */
    CheckedWatch(Simulation world, long id, boolean ofAgent) {
        this.world = world;
        this.model = world.history.model;
        WatchCreateRequest.Builder builder = WatchCreateRequest.newBuilder()
                .setWatchId(id)
                .setKey(bytes(world.anyOf(List.of("k", "ka", "kc", LockClient.LOCK))))
                .setRangeEnd(bytes(world.anyOf(List.of("", "kf", "\0", "\0"))))
                .setPrevKv(world.oneIn(2))
                .setProgressNotify(world.oneIn(2))
                .setFragment(world.oneIn(2));
        if (world.oneIn(4)) {
            builder.addFiltersValue(world.random.nextInt(2));
        }
        this.lease =
                ofAgent && world.oneIn(2) ? leaseOf(world.anyOf(List.of("ka", LockClient.LOCK)), model.revision()) : 0;

        this.request = builder.build();
        this.keys = KeyInterval.of(request.getKey(), request.getRangeEnd());
        this.next = world.oneIn(3) ? 0 : world.someRevision();
    }

    /** Returns the request that begins the watch, or continues it on another stream. */
    WatchRequest.Builder resume() {
        fragments.clear();
        return WatchRequest.newBuilder().setCreateRequest(request.toBuilder().setStartRevision(next));
    }

    long lease() {
        return lease;
    }

    boolean isCompacted() {
        return compacted;
    }

    void received(WatchResponse response) {
        long revision = response.getHeader().getRevision();
        check(
                !compacted && (fragments.isEmpty() || response.getEventsCount() > 0),
                "gets a response after its end or between fragments");
        if (response.getCanceled()) {
            world.journal.count(Seen.WATCHES_COMPACTED);
            check(
                    (lease == 0 ? next : next - 1) < response.getCompactRevision()
                            && response.getCompactRevision() <= model.compacted,
                    "is cancelled, although that revision exists");
            compacted = true;
        } else if (response.getCreated()) {
            next = next == 0 ? revision + 1 : next;
        } else if (response.getEventsCount() == 0) {
            progressed(revision);
        } else {
            fragments.addAll(response.getEventsList());
            world.journal.countIf(response.getFragment(), Seen.FRAGMENTS);
            if (!response.getFragment()) {
                long last = fragments.get(fragments.size() - 1).getKv().getModRevision();
                check(last <= revision, "gets an event above the revision of its header");
                advance(last, fragments);
                fragments.clear();
            }
        }
    }

    void progressed(long revision) {
        if (!compacted) {
            world.journal.count(Seen.PROGRESS_NOTIFICATIONS);
            advance(revision, List.of());
        }
    }

    void checkComplete() {
        if (!compacted && next != 0 && next <= model.revision()) {
            advance(model.revision(), List.of());
        }
    }

    private void advance(long through, List<Event> events) {
        check(through >= next - 1 && through <= model.revision(), "goes back in time, or beyond the log");
        List<Event> expected = new ArrayList<>();
        for (long revision = next; revision <= through; revision++) {
            addEvents(revision, expected);
        }
        boolean same = expected.size() == events.size()
                && IntStream.range(0, events.size()).allMatch(at -> isSame(expected.get(at), events.get(at)));
        world.journal.check(
                same,
                () -> this + " has reached " + through + " with " + text(events) + " instead of " + text(expected));
        next = through + 1;
    }

    private void addEvents(long revision, List<Event> events) {
        for (String change : model.events(revision)) {
            String key = change.substring(1);
            boolean put = change.startsWith("+");
            var filter = put ? WatchCreateRequest.FilterType.NOPUT : WatchCreateRequest.FilterType.NODELETE;
            boolean watched = lease == 0
                    ? keys.contains(bytes(key).toByteArray())
                    : leaseOf(key, revision) == lease || leaseOf(key, revision - 1) == lease;
            if (!watched || request.getFiltersList().contains(filter)) {
                continue;
            }
            Event.Builder event = Event.newBuilder();
            if (put) {
                event.setKv(Objects.requireNonNull(model.get(key, revision)));
            } else {
                event.setType(Event.EventType.DELETE)
                        .setKv(KeyValue.newBuilder().setKey(bytes(key)).setModRevision(revision));
            }
            KeyValue previous = request.getPrevKv() ? model.get(key, revision - 1) : null;
            events.add((previous == null ? event : event.setPrevKv(previous)).build());
            world.journal.count(Seen.CHECKED_EVENTS);
            world.journal.countIf(lease != 0, Seen.EVENTS_OF_WATCHED_LEASES);
            world.journal.countIf(!put && revision == model.compacted, Seen.DELETES_AT_THE_COMPACTED_REVISION);
        }
    }

    private long leaseOf(String key, long revision) {
        KeyValue pair = model.get(key, revision);
        return pair == null ? 0 : pair.getLease();
    }

    /** A compaction may have taken the previous value. */
    private boolean isSame(Event expected, Event event) {
        return expected.equals(event)
                || (expected.getKv().getModRevision() <= model.compacted
                        && expected.toBuilder().clearPrevKv().build().equals(event));
    }

    private static List<String> text(List<Event> events) {
        return events.stream().limit(10).map(Journal::text).toList();
    }

    private void check(boolean holds, String otherwise) {
        world.journal.check(holds, () -> this + " " + otherwise);
    }

    @Override
    public String toString() {
        return "(25) the watch " + Journal.text(request) + ", which needs revision " + next + ",";
    }
}

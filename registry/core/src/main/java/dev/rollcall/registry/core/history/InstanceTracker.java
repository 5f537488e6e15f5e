package dev.rollcall.registry.core.history;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Derives what happened to instances from the changes of their records. Where it remembers too little, it asks its caller to read the
 * records from the store. Has no clock and no I/O.
 */
final class InstanceTracker {

    private final Map<String, Packed> instances = new HashMap<>();
    private final int maxInstances;
    /** Whether instances were left out, so that an unknown key need not be new, and a missing one need not be gone. */
    private boolean incomplete;

    private final ServiceEvents services = new ServiceEvents();

    InstanceTracker(int maxInstances) {
        this.maxInstances = maxInstances;
    }

    /**
     * The parts of an instance record that events are derived from.
     *
     * @param state the last change of the record, as if it were its registration
     * @param lease id of the attached lease, 0 for none
     * @param definition hash of the attributes that are rarely of interest
     */
    private record Known(
            InstanceChange state,
            long createRevision,
            long lease,
            long epoch,
            int definition,
            String drainUser,
            String overrideReason) {
        static Known of(Pair pair, ServiceInstance instance) {
            InstanceDetails details = instance.details();
            InstanceChange state = new InstanceChange(
                    pair.modRevision(),
                    instance.service(),
                    instance.id(),
                    instance.hostPort(),
                    EventType.REGISTERED,
                    instance.status(),
                    instance.agent().id(),
                    details.reason(),
                    details.users().registration(),
                    details.attributes().name(),
                    details.attributes().id());
            long epoch = instance.agent().epoch();
            int hash = Objects.hash(
                    instance.zone(), WarmUp.fullWeightOf(instance), instance.tags(), instance.meta(), instance.ports());
            String drainUser = details.users().drain();
            String reason = overrideReason(details.override());
            return new Known(state, pair.createRevision(), pair.lease(), epoch, hash, drainUser, reason);
        }

        /** Returns why weight or tags were last set; empty if there is no reason. */
        private static String overrideReason(InstanceOverride override) {
            InstanceOverride set = override.change(InstanceOverride.NONE, Set.of(InstanceOverride.Part.DRAIN));
            String reason = set.isEmpty() ? "" : set.leading().reason();
            return InstanceChange.shortened(PlainText.escape(reason));
        }

        InstanceChange change(EventType type, String why, String user) {
            return state.with(state.revision(), type, why, user);
        }

        InstanceChange removal(long atRevision) {
            EventType type = EventType.removalAfter(state.status());
            return type == EventType.EXPIRED
                    ? state.with(atRevision, type, "the agent did not renew the lease", "")
                    : state.with(atRevision, type, "", drainUser);
        }
    }

    /** A {@link Known} in one array. The pause of a full collection grows with the number of objects, and its texts would be many. */
    private static final class Packed {
        private final long revision;
        private final byte[] fields;

        Packed(Known known) {
            InstanceChange state = known.state;
            revision = state.revision();
            Buffer out = Buffer.buffer(256);
            List.of(
                            state.service(),
                            state.instance(),
                            state.address(),
                            state.status().name(),
                            state.agent(),
                            state.reason(),
                            state.user(),
                            state.name(),
                            state.registeredId())
                    .forEach(text -> append(out, text));
            out.appendLong(known.createRevision)
                    .appendLong(known.lease)
                    .appendLong(known.epoch)
                    .appendInt(known.definition);
            append(out, known.drainUser);
            append(out, known.overrideReason);
            fields = out.getBytes();
        }

        Known unpack() {
            ByteBuffer in = ByteBuffer.wrap(fields);
            InstanceChange state = new InstanceChange(
                    revision,
                    text(in),
                    text(in),
                    text(in),
                    EventType.REGISTERED,
                    Status.valueOf(text(in)),
                    text(in),
                    text(in),
                    text(in),
                    text(in),
                    text(in));
            return new Known(state, in.getLong(), in.getLong(), in.getLong(), in.getInt(), text(in), text(in));
        }

        private static void append(Buffer out, String text) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            out.appendInt(bytes.length).appendBytes(bytes);
        }

        private static String text(ByteBuffer in) {
            byte[] bytes = new byte[in.getInt()];
            in.get(bytes);
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }

    /**
     * A change, and for {@link EventType#EXPIRED} the lease of the deleted record, 0 if it is unknown.
     *
     * @param change null if only the stored records can show it
     * @param instances number of instances after the change
     * @param reread the key of a record for which {@link #between} has a better result; otherwise null
     */
    record Observed(
            @Nullable InstanceChange change,
            long lease,
            int instances,
            @Nullable String reread) {}

    int size() {
        return instances.size();
    }

    /** Adds the record of an instance without an event. */
    void add(Pair pair) {
        services.add(pair);
        ServiceInstance instance = decode(pair);
        if (instance != null && hasRoomFor(pair)) {
            instances.put(pair.key(), new Packed(Known.of(pair, instance)));
        }
    }

    private boolean hasRoomFor(Pair pair) {
        boolean fits = instances.size() < maxInstances || instances.containsKey(pair.key());
        incomplete |= !fits;
        return fits;
    }

    /** Applies a change; returns null if nothing of interest has changed. */
    @Nullable
    Observed apply(Change change) {
        return withGivenReason(derive(change), change.pair());
    }

    private static @Nullable Observed withGivenReason(@Nullable Observed found, Pair pair) {
        return found == null || found.change() == null
                ? found
                : new Observed(
                        ServiceEvents.withGivenReason(found.change(), pair),
                        found.lease(),
                        found.instances(),
                        found.reread());
    }

    private @Nullable Observed derive(Change change) {
        Pair pair = change.pair();
        InstanceChange ofService = services.apply(change);
        if (ofService != null) {
            return observed(ofService, 0);
        }
        if (change.deleted()) {
            Known removed = unpack(instances.remove(pair.key()));
            return removed == null ? unknown(pair) : observed(removed.removal(pair.modRevision()), removed.lease());
        }
        ServiceInstance instance = decode(pair);
        if (instance == null) {
            return null;
        }
        Packed packed = new Packed(Known.of(pair, instance));
        // Packing replaces half of a surrogate pair, so both sides of the comparison pass through it.
        Known now = packed.unpack();
        Known before = hasRoomFor(pair) ? unpack(instances.put(pair.key(), packed)) : null;
        if (before == null) {
            boolean isNew = !incomplete || pair.createRevision() == pair.modRevision();
            return isNew ? observed(now.state(), 0) : unknown(pair);
        }
        InstanceChange event = compare(before, now, "new zone, weight, tags or metadata");
        String reread = before.definition() == now.definition() ? null : pair.key();
        return event == null ? null : new Observed(event, 0, size(), reread);
    }

    private static @Nullable Known unpack(@Nullable Packed packed) {
        return packed == null ? null : packed.unpack();
    }

    private @Nullable Observed unknown(Pair pair) {
        String[] parts = pair.key().split("/", 4);
        boolean mayBeRecord = parts.length == 4 && DnsLabel.isLegal(parts[2]) && DnsLabel.isLegal(parts[3]);
        return incomplete && mayBeRecord ? new Observed(null, 0, size(), pair.key()) : null;
    }

    /**
     * Returns the change between two versions of a record; null if there is none of interest.
     *
     * @param later empty if the record was deleted at this revision
     */
    @Nullable
    Observed between(Optional<Pair> earlier, Optional<Pair> later, long revision) {
        ServiceInstance old = earlier.map(InstanceTracker::decode).orElse(null);
        ServiceInstance current = later.map(InstanceTracker::decode).orElse(null);
        Known before = old == null ? null : Known.of(earlier.orElseThrow(), old);
        if (current == null) {
            return before == null ? null : observed(before.removal(revision), before.lease());
        }
        Known now = Known.of(later.orElseThrow(), current);
        InstanceChange event = old == null || before == null
                ? now.state()
                : compare(before, now, DefinitionChange.describe(old, current));
        return event == null ? null : withGivenReason(observed(event, 0), later.orElseThrow());
    }

    private Observed observed(InstanceChange change, long lease) {
        return new Observed(change, change.type() == EventType.EXPIRED ? lease : 0, size(), null);
    }

    /** @param difference describes the change of the definition, if there is one */
    private static @Nullable InstanceChange compare(Known before, Known now, String difference) {
        InstanceChange old = before.state();
        InstanceChange state = now.state();
        String drainUser = old.status() == Status.DRAINING || state.status() == Status.DRAINING ? now.drainUser() : "";
        if (old.status() != state.status()) {
            return now.change(EventType.of(state.status()), state.reason(), drainUser);
        }
        String also = before.definition() == now.definition() ? "" : "; " + difference;
        if (!old.agent().equals(state.agent())) {
            return state.with(EventType.CHANGED, "registered by another agent, before by " + old.agent() + also);
        }
        if (!old.address().equals(state.address())) {
            return state.with(EventType.CHANGED, "new address, before " + old.address() + also);
        }
        if (before.epoch() != now.epoch()) {
            return now.change(EventType.CHANGED, "the agent was restarted" + also, "");
        }
        if (before.definition() != now.definition()) {
            String why = !state.reason().isEmpty() && !state.reason().equals(old.reason())
                    ? state.reason()
                    : now.overrideReason().equals(before.overrideReason()) ? "" : now.overrideReason();
            return state.with(EventType.CHANGED, difference + (why.isEmpty() ? "" : ": " + why));
        }
        return old.reason().equals(state.reason()) ? null : now.change(EventType.CHANGED, state.reason(), drainUser);
    }

    /** Whether the instances are certainly the same as at an earlier position. */
    boolean isUnchangedSince(Position position) {
        return position.revision() > 0
                && position.partial() == 0
                && position.instances() == size()
                && instances.values().stream().allMatch(known -> known.revision <= position.revision());
    }

    /**
     * Returns what happened since a position whose revision is compacted, as far as the instances and their last
     * recorded changes show it.
     *
     * @param revision store revision of the instances
     * @param recorded last recorded change of each instance, by instance key
     */
    List<InstanceChange> changesSince(Position position, long revision, Map<String, InstanceChange> recorded) {
        List<InstanceChange> changes = new ArrayList<>();
        for (Map.Entry<String, Packed> entry : instances.entrySet()) {
            Known now = entry.getValue().unpack();
            InstanceChange state = now.state();
            InstanceChange last = recorded.get(entry.getKey());
            if (state.revision() <= position.revision() || (last != null && last.revision() >= state.revision())) {
                continue;
            }
            if (now.createRevision() > position.revision()) {
                changes.add(state);
            } else if (last == null || last.status() != state.status()) {
                String user = state.status() == Status.DRAINING ? now.drainUser() : "";
                changes.add(now.change(EventType.of(state.status()), state.reason(), user));
            } else if (!last.address().equals(state.address())) {
                changes.add(now.change(EventType.CHANGED, "new address, before " + last.address(), ""));
            } else if (!last.agent().equals(state.agent())) {
                changes.add(
                        now.change(EventType.CHANGED, "registered by another agent, before by " + last.agent(), ""));
            }
        }
        recorded.forEach((key, last) -> {
            if (!incomplete && !last.type().isRemoval() && !instances.containsKey(key)) {
                changes.add(last.with(revision, EventType.removalAfter(last.status()), "", ""));
            }
        });
        changes.sort(Comparator.comparingLong(InstanceChange::revision)
                .thenComparing(InstanceChange::service)
                .thenComparing(InstanceChange::instance));
        return changes;
    }

    /** Returns the instance of a record; null if the pair is not one. */
    static @Nullable ServiceInstance decode(Pair pair) {
        return InstanceRecord.decodeOrNull(pair.key(), pair.value());
    }
}

package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.checkLength;
import static dev.rollcall.registry.model.Validation.checkRange;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Defines one health check of a service.
 *
 * @param id unique among the checks of the instance; empty for a default, see {@link ServiceDefinition#at}
 * @param name for people; may be empty
 * @param notes free text for people; may be empty
 * @param interval time between the starts of two probes; not used by {@link CheckAction.Ttl}
 * @param timeout time after which a probe counts as failed; not used by {@link CheckAction.Ttl}
 * @param rise consecutive passes that change the status from critical to passing
 * @param fall consecutive failures that change the status to critical
 * @param initialStatus status before the first result: starting, passing, warning or critical
 * @param deregisterAfter how long the check may be critical or starting before the instance is deregistered; null for
 *     ever
 * @param refusedIsCritical whether one refused connection counts as {@code fall} failures, and a timeout is confirmed at once
 * @param warnAfter consecutive failures that change the status from passing to warning; 0 for none
 * @param tag the tag that the instance has while this check passes; empty for a check that decides the status instead
 */
public record CheckDefinition(
        String id,
        String name,
        String notes,
        CheckAction action,
        Duration interval,
        Duration timeout,
        int rise,
        int fall,
        Status initialStatus,
        @Nullable Duration deregisterAfter,
        boolean refusedIsCritical,
        int warnAfter,
        String tag) {
    static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(2);

    /** Only a request can find a process that hangs, whose callers wait until their deadlines. */
    static final Duration DEFAULT_REQUEST_INTERVAL = Duration.ofSeconds(1);

    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(1);
    /** Commands take longer to start than a connection. */
    static final Duration DEFAULT_COMMAND_TIMEOUT = Duration.ofSeconds(10);

    private static final int DEFAULT_RISE = 2;
    public static final int DEFAULT_FALL = 3;
    public static final Duration MIN_DEREGISTER_AFTER = Duration.ofMinutes(1);

    private static final Duration MIN_DURATION = Duration.ofMillis(10);
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1);
    private static final Duration MAX_INTERVAL = Duration.ofDays(30);
    private static final Duration MAX_DEREGISTER_AFTER = Duration.ofDays(3_650);
    private static final int MAX_COUNT = 100_000;
    private static final int MAX_TEXT = 512;
    private static final int MAX_TAG = 255;
    private static final int MAX_NOTES = 4_096;

    public CheckDefinition {
        checkLength("the id of a check", id, MAX_TEXT);
        checkLength("the name of a check", name, MAX_TEXT);
        checkLength("the notes of a check", notes, MAX_NOTES);
        checkLength("the tag of a check", tag, MAX_TAG);
        if (!tag.isEmpty() && (deregisterAfter != null || initialStatus.getsTraffic())) {
            throw new InvalidServiceException(
                    "a check with a tag only sets that tag, from its first pass: remove deregister-after, heartbeat and initial-status");
        }
        requireDuration("check interval", interval, MAX_INTERVAL);
        requireDuration("check timeout", timeout, MAX_TIMEOUT);
        checkRange("check rise", rise, MAX_COUNT);
        checkRange("check fall", fall, MAX_COUNT);
        if (warnAfter < 0 || warnAfter > fall) {
            throw new InvalidServiceException("a check cannot warn after " + warnAfter
                    + " failures: use at most the number after which it is critical, " + fall);
        }
        if (initialStatus == Status.DRAINING) {
            throw new InvalidServiceException(
                    "the initial status of a check cannot be draining: use starting, passing, warning or critical");
        }
        if (deregisterAfter != null
                && (deregisterAfter.compareTo(MIN_DEREGISTER_AFTER) < 0
                        || deregisterAfter.compareTo(MAX_DEREGISTER_AFTER) > 0)) {
            throw new InvalidServiceException(
                    "deregister-after of " + deregisterAfter.toSeconds() + "s is out of range: use 1m to 87600h");
        }
    }

    /** Returns a builder with default values. */
    public static Builder of(CheckAction action) {
        return new Builder(action);
    }

    /** Returns a builder for a TCP check without TLS. */
    public static Builder tcp(String hostPort) {
        return of(CheckAction.tcp(hostPort, null));
    }

    /** Returns a builder with the values of this definition. */
    public Builder toBuilder() {
        return new Builder(action)
                .id(id)
                .name(name)
                .notes(notes)
                .tag(tag)
                .interval(interval)
                .timeout(timeout)
                .rise(rise)
                .fall(fall)
                .refusedIsCritical(refusedIsCritical)
                .warnAfter(warnAfter)
                .initialStatus(initialStatus)
                .deregisterAfter(deregisterAfter);
    }

    /** Whether the check decides a {@link #tag} instead of the status. */
    public boolean setsTag() {
        return !tag.isEmpty();
    }

    public CheckAction.Type type() {
        return action.type();
    }

    /** Returns {@link CheckAction#target}. */
    public String target() {
        return action.target();
    }

    private static void requireDuration(String what, Duration duration, Duration limit) {
        if (duration.compareTo(MIN_DURATION) < 0 || duration.compareTo(limit) > 0) {
            throw new InvalidServiceException(
                    what + " of " + duration.toMillis() + "ms is out of range: use 10ms to " + limit.toHours() + "h");
        }
    }

    /** Builds a definition; {@link #build} validates it. */
    public static final class Builder {
        private CheckAction action;
        private String id = "";
        private String name = "";
        private String notes = "";
        private String tag = "";
        private Duration interval;
        private Duration timeout;
        private int rise = DEFAULT_RISE;
        private int fall = DEFAULT_FALL;
        private boolean refusedIsCritical = true;
        private int warnAfter;
        private Status initialStatus = Status.STARTING;
        private @Nullable Duration deregisterAfter;

        private Builder(CheckAction action) {
            this.action = action;
            this.interval = action.type().isRequest() ? DEFAULT_REQUEST_INTERVAL : DEFAULT_INTERVAL;
            this.timeout = action.type() == CheckAction.Type.COMMAND ? DEFAULT_COMMAND_TIMEOUT : DEFAULT_TIMEOUT;
        }

        public Builder action(CheckAction newAction) {
            action = newAction;
            return this;
        }

        public Builder id(String newId) {
            id = newId;
            return this;
        }

        public Builder name(String newName) {
            name = newName;
            return this;
        }

        public Builder notes(String newNotes) {
            notes = newNotes;
            return this;
        }

        /** Lets the check decide a tag. Each single result then counts, unless {@link #rise} or {@link #fall} is called afterwards. */
        public Builder tag(String newTag) {
            tag = newTag;
            return tag.isEmpty() ? this : rise(1).fall(1);
        }

        public Builder interval(Duration newInterval) {
            interval = newInterval;
            return this;
        }

        public Builder timeout(Duration newTimeout) {
            timeout = newTimeout;
            return this;
        }

        public Builder rise(int newRise) {
            rise = newRise;
            return this;
        }

        /** Sets the number of failures until the check is critical. A refused connection then counts as one of them. */
        public Builder fall(int newFall) {
            fall = newFall;
            return refusedIsCritical(false);
        }

        public Builder refusedIsCritical(boolean atOnce) {
            refusedIsCritical = atOnce;
            return this;
        }

        public Builder warnAfter(int failures) {
            warnAfter = failures;
            return this;
        }

        public Builder initialStatus(Status newStatus) {
            initialStatus = newStatus;
            return this;
        }

        public Builder deregisterAfter(@Nullable Duration newDuration) {
            deregisterAfter = newDuration;
            return this;
        }

        public CheckDefinition build() {
            return new CheckDefinition(
                    id,
                    name,
                    notes,
                    action,
                    interval,
                    timeout,
                    rise,
                    fall,
                    initialStatus,
                    deregisterAfter,
                    refusedIsCritical,
                    warnAfter,
                    tag);
        }
    }
}

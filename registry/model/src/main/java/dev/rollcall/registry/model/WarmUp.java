package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The time over which a new or recovered instance rises to its weight, and how far it has come. The writer of the record stores a
 * reduced {@link ServiceInstance#weight}, so readers need not know about it. Progress is a number of steps, and depends on no clock.
 *
 * @param seconds 0 for no warm-up
 * @param step 1 to {@link #STEPS} until the instance has its weight, then {@link #DONE}. A definition has {@link #DONE}
 * @param fullWeight the weight after the last step while the record has a reduced one; otherwise 0
 */
public record WarmUp(int seconds, int step, int fullWeight) {
    public static final int FIRST = 1;
    public static final int STEPS = 5;
    public static final int DONE = STEPS + 1;
    public static final WarmUp NONE = new WarmUp(0, DONE, 0);

    private static final int MAX_SECONDS = 3_600;
    /** The smallest weight whose first step is a tenth. */
    private static final int MIN_EXACT_WEIGHT = 2 * STEPS;

    /** @throws InvalidServiceException unless the time is whole seconds from 0 to 1 h */
    public static WarmUp of(Duration time) {
        if (time.isNegative() || time.toNanosPart() != 0 || time.toSeconds() > MAX_SECONDS) {
            String given = time.toNanosPart() == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
            throw new InvalidServiceException(
                    "warm-up of " + given + " is out of range: use whole seconds up to 1h, or 0s for none");
        }
        return time.isZero() ? NONE : new WarmUp((int) time.toSeconds(), DONE, 0);
    }

    public static WarmUp of(ServiceInstance instance) {
        return instance.details().attributes().warmUp();
    }

    public boolean isSet() {
        return seconds > 0;
    }

    public Duration time() {
        return Duration.ofSeconds(seconds);
    }

    public long stepMs() {
        return seconds * 1_000L / STEPS;
    }

    /** Returns why this warm-up cannot work as stated with a weight. */
    public Optional<String> problemWith(int weight) {
        return isSet() && weight < MIN_EXACT_WEIGHT
                ? Optional.of("the weight " + weight + " is too small for the steps of a warm-up: give the instances of"
                        + " the service weights of at least " + MIN_EXACT_WEIGHT)
                : Optional.empty();
    }

    /** Whether a warm-up has reduced the weight of an instance. */
    public static boolean reduces(ServiceInstance instance) {
        return of(instance).fullWeight > 0;
    }

    /** Returns the weight that an instance has without its warm-up. */
    public static int fullWeightOf(ServiceInstance instance) {
        return reduces(instance) ? of(instance).fullWeight : instance.weight();
    }

    /** Returns the step with which an instance continues after its stored record; null stands for none. */
    public static int stepAfter(@Nullable ServiceInstance stored, int port, @Nullable String address) {
        if (stored == null || stored.port() != port || !stored.address().equals(address)) {
            return FIRST;
        }
        boolean fails = stored.status() == Status.CRITICAL || stored.status() == Status.STARTING;
        return fails && !of(stored).isSet() ? FIRST : of(stored).step;
    }

    /** Returns an instance at a step of its warm-up, if it has one. One that can get traffic has 10, 30, 50, 70 or 90 % of its effective weight. */
    public static ServiceInstance atStep(ServiceInstance instance, int step) {
        WarmUp given = of(instance);
        if (!given.isSet()) {
            return instance;
        }
        ServiceInstance full =
                instance.toBuilder().weight(fullWeightOf(instance)).build();
        boolean reduced = step < DONE && (full.isEndpoint() || full.liveness().portOpen());
        ServiceAttributes attributes =
                full.details().attributes().withWarmUp(new WarmUp(given.seconds, step, reduced ? full.weight() : 0));
        if (!reduced) {
            return full.withDetails(full.details().withAttributes(attributes));
        }
        // The weights by status are too coarse for the steps, and would replace the reduced weight.
        return full.toBuilder()
                .weight(Math.max(1, Math.round(full.effectiveWeight() * (step - 0.5f) / STEPS)))
                .details(full.details().withAttributes(attributes.withWeights(null)))
                .build();
    }

    JsonObject encode() {
        JsonObject json = JsonObject.of("seconds", seconds);
        if (step < DONE) {
            json.put("step", step);
        }
        return fullWeight == 0 ? json : json.put("fullWeight", fullWeight);
    }

    /** Reads the result of {@link #encode}. Programs that write records themselves may have given the field another meaning. */
    static WarmUp decode(@Nullable Object value) {
        if (!(value instanceof JsonObject json)) {
            return NONE;
        }
        int seconds = number(json, "seconds", MAX_SECONDS, 0);
        int step = number(json, "step", STEPS, DONE);
        return seconds == 0 ? NONE : new WarmUp(seconds, step, number(json, "fullWeight", ServiceLimits.MAX_WEIGHT, 0));
    }

    private static int number(JsonObject json, String field, int max, int otherwise) {
        return json.getValue(field) instanceof Integer number && number >= 1 && number <= max ? number : otherwise;
    }
}

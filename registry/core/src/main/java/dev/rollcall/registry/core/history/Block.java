package dev.rollcall.registry.core.history;

import dev.rollcall.registry.core.store.KeyValue.Range;
import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A key with some successive events of one service, as a JSON array.
 *
 * <p>The key is {@code rollcall/history/<service>/<N>-<time>-<events>}. N is {@link #MAX_SEQUENCE} minus the sequence of
 * the first event, so that the newest block comes first: etcd reads a complete range before it can reverse it. Time
 * and number of events are in the key so that old blocks are found without reading them.
 *
 * @param service name of the service, or {@link #TIMELINE}
 * @param sequence sequence of the first event
 * @param timeMs time of the last event
 */
record Block(String service, long sequence, long timeMs, int events) {
    static final String HISTORY = "rollcall/history/";

    /** Takes the place of the service in the blocks with the latest events of all services. No service has this name. */
    static final String TIMELINE = "_all";

    /** Maximum number of events in one block. */
    static final int MAX_EVENTS = 50;

    static final long MAX_SEQUENCE = 999_999_999_999_999L;

    /** Longer keys and values are not those of a recorder. */
    private static final int MAX_KEY_LENGTH = 512;

    private static final int MAX_VALUE_LENGTH = 256 << 10;

    static Block of(String service, List<HistoryEvent> events) {
        return new Block(
                service, events.get(0).sequence(), events.get(events.size() - 1).timeMs(), events.size());
    }

    String key() {
        return HISTORY + service + "/" + position(sequence) + "-" + timeMs + "-" + events;
    }

    private static String position(long sequence) {
        return String.format(Locale.ROOT, "%015d", MAX_SEQUENCE - sequence);
    }

    /** Parses a key; null if it is not a block's. */
    static @Nullable Block parse(String key) {
        int slash = key.lastIndexOf('/');
        String[] numbers = key.substring(slash + 1).split("-", 4);
        if (key.length() > MAX_KEY_LENGTH || slash < HISTORY.length() || numbers.length != 3) {
            return null;
        }
        try {
            String service = key.substring(HISTORY.length(), slash);
            long sequence = MAX_SEQUENCE - Long.parseLong(numbers[0]);
            return new Block(service, sequence, Long.parseLong(numbers[1]), Integer.parseInt(numbers[2]));
        } catch (NumberFormatException foreign) {
            return null;
        }
    }

    /** Returns the range of all blocks of a service with events before a sequence. */
    static Range range(String service, long before, int limit, boolean serializable) {
        String prefix = HISTORY + service;
        return new Range(prefix + "/" + position(before - 1), prefix + "0", limit, false, 0, serializable);
    }

    static String encode(List<HistoryEvent> events) {
        return new JsonArray(events.stream().map(HistoryEvent::encode).toList()).encode();
    }

    /** Decodes the events of a block, newest first. Ignores what is not an event, because any client can write. */
    static List<HistoryEvent> decode(String value) {
        List<HistoryEvent> events = new ArrayList<>();
        if (value.length() > MAX_VALUE_LENGTH) {
            return events;
        }
        try {
            for (Object element : new JsonArray(value)) {
                if (element instanceof JsonObject event) {
                    events.add(HistoryEvent.decode(event));
                }
            }
        } catch (DecodeException | InvalidServiceException | IllegalArgumentException foreign) {
            // The events before this one are complete.
        }
        Collections.reverse(events);
        return events;
    }
}

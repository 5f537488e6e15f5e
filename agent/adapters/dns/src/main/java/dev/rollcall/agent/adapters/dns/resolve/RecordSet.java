package dev.rollcall.agent.adapters.dns.resolve;

import java.util.List;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The records of one name and type.
 *
 * @param order selects the first record of a response; null for each in turn
 */
record RecordSet(List<DnsRecord> records, @Nullable LongToIntFunction order) {
    static final RecordSet EMPTY = new RecordSet(List.of());

    RecordSet(List<DnsRecord> records) {
        this(records, null);
    }

    /** Returns the index of the record to send first, after a number of earlier responses. */
    int first(int rotation) {
        if (order != null) {
            return order.applyAsInt(rotation);
        }
        return records.isEmpty() ? 0 : Math.floorMod(rotation, records.size());
    }
}

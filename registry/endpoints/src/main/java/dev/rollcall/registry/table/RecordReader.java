package dev.rollcall.registry.table;

import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.port.KeyValue.Pair;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes instance records for a table. Counts and logs those that are invalid. Thread-safe. */
final class RecordReader {
    private static final Logger LOG = LoggerFactory.getLogger(RecordReader.class);
    /** Keys and fields of any length can be part of a message. */
    private static final int MAX_MESSAGE = 400;

    private final AtomicLong ignored = new AtomicLong();

    /** Names the table in the log. Both fields are set before the table starts. */
    String title = "endpoint table";
    /** Gets the value of each valid record with its instance, and returns what the table holds. */
    BiFunction<String, Instance, Instance> adapter = (value, instance) -> instance;

    /** Service name and instance id of a key. */
    record InstanceName(String service, String id) {
        /** Returns null for a key without an id. */
        static @Nullable InstanceName of(String key) {
            int slash = key.indexOf('/', InstanceRecord.INSTANCES.length());
            if (slash < 0 || !key.startsWith(InstanceRecord.INSTANCES)) {
                return null;
            }
            return new InstanceName(key.substring(InstanceRecord.INSTANCES.length(), slash), key.substring(slash + 1));
        }

        /** Whether a valid record can have this name. */
        boolean isLegal() {
            return DnsLabel.isLegal(service) && DnsLabel.isLegal(id);
        }
    }

    /** Returns null if the record is invalid. */
    @Nullable
    Instance decode(Pair pair) {
        try {
            return adapter.apply(pair.value(), InstanceRecord.decode(pair.key(), pair.value()));
        } catch (InvalidServiceException invalid) {
            ignored.incrementAndGet();
            String message = String.valueOf(invalid.getMessage());
            String shown = message.length() > MAX_MESSAGE ? message.substring(0, MAX_MESSAGE) + "..." : message;
            LOG.warn("{}: ignoring an instance: {}", title, shown);
            return null;
        }
    }

    ServiceRules decodeRules(String service, Pair pair) {
        ServiceRules rules = ServiceRules.decode(pair.value());
        if (!rules.problem().isEmpty()) {
            ignoreRules(service, rules.problem());
        }
        return rules;
    }

    void ignoreRules(String service, String reason) {
        ignored.incrementAndGet();
        LOG.warn("{}: ignoring the rules of {}: {}; replace or end them with 'rollcall split'", title, service, reason);
    }

    long ignored() {
        return ignored.get();
    }
}

package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes instance records for a table. Counts and logs those that are invalid. Thread-safe. */
public final class RecordReader {
    /** The first key after all instances: '0' follows '/'. */
    public static final String END = InstanceRecord.INSTANCES.substring(0, InstanceRecord.INSTANCES.length() - 1) + "0";

    private static final Logger LOG = LoggerFactory.getLogger(RecordReader.class);
    /** Keys and fields of any length can be part of a message. */
    private static final int MAX_MESSAGE = 400;

    private final AtomicLong ignored = new AtomicLong();

    /** Names the table in the log. Both fields are set before the table starts. */
    private String title = "endpoint table";
    /** Gets the value of each valid record with its instance, and returns what the table holds. */
    private BiFunction<String, ServiceInstance, ServiceInstance> adapter = (value, instance) -> instance;

    /** Service name and instance id of a key. */
    public record InstanceName(String service, String id) {
        /** Returns null for a key without an id. */
        public static @Nullable InstanceName of(String key) {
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

    /** Makes this the reader of the copies of another site. */
    public void ofSite(String site, BiFunction<String, ServiceInstance, ServiceInstance> ofCopies) {
        title = "site " + site;
        adapter = ofCopies;
    }

    String title() {
        return title;
    }

    /** Returns what the table would hold for a valid record. */
    public ServiceInstance adapt(String value, ServiceInstance decoded) {
        return adapter.apply(value, decoded);
    }

    /** Whether the deletion of a record may be an expiry. Without a lease it is intended, and so is the end of a handover. */
    static boolean canExpire(Pair record) {
        return record.lease() != 0 && !InstanceRecord.isHandedOver(record.value());
    }

    /** Returns null if the record is invalid. */
    @Nullable
    ServiceInstance decode(Pair pair) {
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

    public long ignored() {
        return ignored.get();
    }
}

package dev.rollcall.registry.model;

import dev.rollcall.registry.platform.heap.HeapShares;
import java.util.List;
import java.util.Map;

/**
 * Estimates the heap memory of instances and registrations, and limits that of registrations. A text counts with at least its
 * size in JSON, so that the estimate also bounds responses and files.
 */
public final class Footprint {
    private static final int STRING_BYTES = 44;
    /** An instance with its details and its place in a table. */
    private static final int INSTANCE_BYTES = 400;
    /** The same for an instance that shares its texts: 170 bytes as measured, 32 for its attributes, and its place in the indexes of queries. */
    private static final int SHARING_INSTANCE_BYTES = 280;
    /** The names of the fields of an instance in JSON. */
    private static final int JSON_BYTES = 200;
    /** An entry of a map, the summary of a check, or a tag's entry in an index. */
    private static final int ENTRY_BYTES = 48;
    /** A registration with its lease and its last record, or a running check with a short output. */
    private static final int RUNNING_BYTES = 2 << 10;

    /** The definition, its record and its endpoint. After a start, all of them are written at once. */
    private static final int COPIES = 3;

    private static final long REGISTRATION_BYTES = HeapShares.ofThisProcess().registrationBytes();

    private Footprint() {}

    /** Returns the limit of {@link ServiceDefinition#heapBytes} for all services that register themselves with an agent. */
    public static long maxRegistrationBytes() {
        return REGISTRATION_BYTES;
    }

    /** Returns the refusal of a registration that would exceed {@link #maxRegistrationBytes}. */
    public static InvalidServiceException tooManyRegistrations(long usedBytes) {
        return new InvalidServiceException("the services of this agent would exceed their limit of "
                + REGISTRATION_BYTES
                + " bytes (heap / 16, 2 to 32 MiB; " + usedBytes + " are in use): deregister some, use fewer tags,"
                + " metadata and checks, or register the service with another agent");
    }

    /** Returns how much of a check's output an agent with so many checks keeps. */
    public static int maxOutputCharacters(int checks) {
        return (int) Math.max(256, Math.min(REGISTRATION_BYTES / 8 / Math.max(1, checks), 4_096));
    }

    /** Returns the memory of an instance without the texts that it shares with others in a table. */
    public static long ofSharing(ServiceInstance instance) {
        InstanceDetails details = instance.details();
        int references = instance.tags().size() + 2 * instance.meta().size();
        long own = SHARING_INSTANCE_BYTES
                + of(instance.id(), instance.address(), instance.agent().id(), details.reason())
                + (details.agentAddress().equals(instance.address()) ? 0 : of(details.agentAddress()))
                + (references == 0 ? 0 : ENTRY_BYTES + 4L * references)
                + unshared(details.attributes())
                + of(details.users())
                + of(details.override());
        long json = JSON_BYTES
                + 3L * references
                + inJson(instance.zone())
                + of(details.attributes())
                + inJson(details.attributes().name())
                + inJson(details.attributes().id())
                + inJson(details.node());
        for (String tag : instance.tags()) {
            json += inJson(tag);
        }
        for (Map.Entry<String, String> pair : instance.meta().entrySet()) {
            json += inJson(pair.getKey()) + inJson(pair.getValue());
        }
        for (CheckSummary check : details.checks()) {
            own += ENTRY_BYTES + of(check.id());
            json += ENTRY_BYTES + inJson(check.name()) + inJson(check.type()) + inJson(check.output());
        }
        return Math.max(own, json);
    }

    static long of(ServiceInstance instance) {
        InstanceDetails details = instance.details();
        long bytes = INSTANCE_BYTES
                + of(instance.service(), instance.id(), instance.address(), instance.zone())
                + of(instance.agent().id(), details.agentAddress(), details.reason(), details.node())
                + of(details.attributes())
                + of(instance.tags(), instance.meta())
                + of(details.users())
                + of(details.override());
        for (CheckSummary check : details.checks()) {
            bytes += ENTRY_BYTES + of(check.id(), check.name(), check.type(), check.output());
        }
        return bytes;
    }

    static long of(ServiceAttributes attributes) {
        return of(attributes.texts().toArray(String[]::new)) + unshared(attributes);
    }

    private static long unshared(ServiceAttributes attributes) {
        return of(attributes.ports().keySet(), Map.of())
                + of(attributes.checkTags(), Map.of())
                + of(attributes.wanAddress(), attributes.seenAs())
                + (attributes.warmUp().isSet() ? ENTRY_BYTES : 0);
    }

    private static long of(InstanceUsers users) {
        return users.equals(InstanceUsers.NONE) ? 0 : ENTRY_BYTES + of(users.registration(), users.drain());
    }

    private static long of(InstanceOverride override) {
        long bytes = of(override.tags(), Map.of());
        for (InstanceOverride.Origin origin : override.parts().values()) {
            // JSON has the leading origin twice.
            bytes += 2 * (JSON_BYTES + of(origin.reason(), origin.user(), origin.agent()));
        }
        return bytes;
    }

    static long of(ServiceDefinition service) {
        long bytes = RUNNING_BYTES
                + COPIES * (of(service.zone()) + of(service.attributes()) + of(service.tags(), service.meta()));
        for (CheckDefinition check : service.checks()) {
            bytes += RUNNING_BYTES + of(check.id(), check.name(), check.notes(), check.target()) + of(check.action());
        }
        return bytes;
    }

    private static long of(CheckAction action) {
        CheckTls tls = action.tls();
        long bytes = tls == null ? 0 : of(tls.toString());
        if (action instanceof CheckAction.Http http) {
            bytes += of(http.url(), http.method(), http.body(), http.passing().toString());
            for (Map.Entry<String, List<String>> header : http.headers().entrySet()) {
                bytes += of(header.getKey()) + of(header.getValue(), Map.of());
            }
        } else if (action instanceof CheckAction.Command command) {
            bytes += of(command.args(), Map.of());
        } else if (action instanceof CheckAction.Refused refused) {
            bytes += of(refused.reason(), refused.saved());
        }
        return bytes;
    }

    private static long of(Iterable<String> list, Map<String, String> map) {
        long bytes = map.isEmpty() ? 0 : 3 * ENTRY_BYTES;
        for (String element : list) {
            bytes += ENTRY_BYTES + of(element);
        }
        for (Map.Entry<String, String> pair : map.entrySet()) {
            bytes += ENTRY_BYTES + of(pair.getKey(), pair.getValue());
        }
        return bytes;
    }

    /** Returns the memory of texts. */
    public static long of(String... texts) {
        long bytes = 0;
        for (String text : texts) {
            bytes += text.isEmpty() ? 0 : STRING_BYTES + inJson(text);
        }
        return bytes;
    }

    /** Returns an upper bound of the bytes of a text, in a JSON string and in the heap. */
    static long inJson(String text) {
        long bytes = 0;
        boolean wide = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            wide |= c > 0xff;
            if (c < ' ') {
                bytes += 6;
            } else if (c < 0x80) {
                bytes += c == '"' || c == '\\' ? 2 : 1;
            } else {
                bytes += c < 0x800 ? 2 : 3;
            }
        }
        return wide ? Math.max(bytes, 2L * text.length()) : bytes;
    }
}

package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.model.Footprint;
import java.lang.ref.SoftReference;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Keeps the encoded instances of the last list of all applications. Each client that starts is a change, and then reads that list, of which
 * only its own application differs. Confined to the thread of the catalog.
 */
final class InstanceTexts {
    private static final int ENTRY_BYTES = 80;

    private final long maxBytes;
    private final Map<Encoding, SoftReference<IdentityHashMap<Listed, String>>> last = new HashMap<>();

    /** @param maxBytes for each format; further instances are encoded each time */
    InstanceTexts(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the encoder for the next list. What it is not asked for is forgotten. */
    Encoding.Instances next(Encoding encoding) {
        IdentityHashMap<Listed, String> kept = new IdentityHashMap<>();
        SoftReference<IdentityHashMap<Listed, String>> before = last.put(encoding, new SoftReference<>(kept));
        IdentityHashMap<Listed, String> known = before == null ? null : before.get();
        return new Encoding.Instances() {
            private long bytes;

            @Override
            public String encode(Application application, Listed listed) {
                String text = known == null ? null : known.remove(listed);
                text = text != null ? text : encoding.instance(application, listed);
                bytes += ENTRY_BYTES + Footprint.of(text);
                if (bytes <= maxBytes) {
                    kept.put(listed, text);
                }
                return text;
            }
        };
    }
}

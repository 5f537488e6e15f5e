package dev.rollcall.registry.core.store.mirror;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Sample;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a mirror remembers of its keys to recognize their history: their number, and the versions of the most recently
 * changed ones. Two histories differ in what was written last, so a few keys tell nearly as much as all.
 *
 * <p>Invariant: it has exactly the existing keys that were last changed at {@code since} or later.
 */
final class Fingerprint {
    /** Limit of the keys and values that the store returns for a comparison. */
    private static final int MAX_BYTES = 128 << 10;

    /** In place of an expected number of keys. */
    private static final long ANY = -1;

    private final int maxKeys;
    private final Map<String, Version> byKey = new HashMap<>();
    private final TreeSet<Version> byAge =
            new TreeSet<>(Comparator.comparingLong(Version::modRevision).thenComparing(Version::key));
    private long since;
    private long keys;
    private long bytes;

    /** What identifies a change, without its value. */
    record Version(String key, long createRevision, long modRevision, long lease, int valueHash, int valueBytes) {
        static Version of(Pair pair) {
            String value = pair.value();
            return new Version(
                    pair.key(),
                    pair.createRevision(),
                    pair.modRevision(),
                    pair.lease(),
                    value.hashCode(),
                    value.length());
        }

        long bytes() {
            return (long) key.length() + valueBytes;
        }
    }

    /**
     * Asks for the recently changed keys.
     *
     * @param key the only key to read, empty for any one; null for all keys of the mirror
     * @param revision store revision to read at, 0 for the current one
     * @param minModRevision keys that were last changed before this revision are only counted
     * @param limit maximum number of keys to return
     */
    record Query(@Nullable String key, long revision, long minModRevision, int limit) {}

    /** A query, and the response of a store with the same history. */
    record Expectation(Query query, long keys, Set<Version> changed) {
        boolean isMetBy(Sample sample) {
            return (keys == ANY || keys == sample.keys())
                    && changed.equals(sample.pairs().stream().map(Version::of).collect(Collectors.toSet()));
        }
    }

    /** @param since first revision whose changes are added */
    Fingerprint(int maxKeys, long since) {
        this.maxKeys = maxKeys;
        this.since = since;
    }

    long keys() {
        return keys;
    }

    /** Whether it knows only the number of keys, because the last value that was written is empty or very large. */
    boolean isBlind() {
        return byAge.isEmpty() && keys > 0;
    }

    /** Adds a key of a list. */
    void listed(Pair pair) {
        keys++;
        put(Version.of(pair));
    }

    void changed(Change change) {
        Version version = Version.of(change.pair());
        Version previous = byKey.get(version.key());
        if (previous != null) {
            remove(previous);
        }
        if (change.deleted()) {
            keys--;
        } else {
            keys += version.createRevision() == version.modRevision() ? 1 : 0;
            put(version);
        }
    }

    private void put(Version version) {
        if (version.modRevision() < since) {
            return;
        }
        byKey.put(version.key(), version);
        byAge.add(version);
        bytes += version.bytes();
        if (version.valueBytes() == 0) {
            // A list leaves out a value that is too large to receive, and a comparison could not read it either.
            since = version.modRevision() + 1;
        }
        while (!byAge.isEmpty()
                && (byAge.size() > maxKeys || bytes > MAX_BYTES || byAge.first().modRevision() < since)) {
            since = Math.max(since, byAge.first().modRevision() + 1);
            remove(byAge.first());
        }
    }

    private void remove(Version version) {
        byKey.remove(version.key());
        byAge.remove(version);
        bytes -= version.bytes();
    }

    /** Expects the number of keys and all that are remembered. The store has to visit each key of the range. */
    Expectation ofRange(long revision) {
        return ofRange(revision, since);
    }

    private Expectation ofRange(long revision, long minModRevision) {
        Set<Version> changed = byAge.stream()
                .filter(version -> version.modRevision() >= minModRevision)
                .collect(Collectors.toSet());
        return new Expectation(new Query(null, revision, minModRevision, changed.size() + 1), keys, changed);
    }

    /** Expects that no key has changed since the last known change. The store has to visit each key of the range. */
    Expectation ofCurrentRange() {
        return ofRange(0, byAge.isEmpty() ? since : byAge.last().modRevision());
    }

    /** Expects the last changed key, which is one lookup for the store. */
    Expectation ofLastKey(long revision) {
        return byAge.isEmpty()
                ? ofNoKey(revision)
                : new Expectation(new Query(byAge.last().key(), revision, 1, 1), 1, Set.of(byAge.last()));
    }

    /** Expects only that the store has this revision. */
    static Expectation ofNoKey(long revision) {
        return new Expectation(new Query("", revision, Long.MAX_VALUE, 1), ANY, Set.of());
    }
}

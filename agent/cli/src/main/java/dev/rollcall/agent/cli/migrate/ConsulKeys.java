package dev.rollcall.agent.cli.migrate;

import dev.rollcall.agent.cli.migrate.ImportReport.Kind;
import dev.rollcall.agent.cli.migrate.ImportReport.Outcome;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;

/** Copies keys from one list of Consul, so that they are of one moment. Memory: a few values, and 8 bytes for each key. */
final class ConsulKeys {
    private final ConsulImport job;
    private final ImportReport report;
    /** Sessions whose end deletes their keys. */
    private final Set<String> deleting = new HashSet<>();

    ConsulKeys(ConsulImport job, ImportReport report) {
        this.job = job;
        this.report = report;
    }

    void copy(Workers workers) {
        job.consul().forEachObject("/v1/session/list", session -> {
            report.leaveOut("sessions", session.getString("Name", ""));
            if ("delete".equals(session.getString("Behavior"))) {
                deleting.add(session.getString("ID"));
            }
        });
        String prefix = path(job.prefix());
        LongStream.Builder seen = LongStream.builder();
        job.consul().forEachObject(prefix + "?recurse&consistent", entry -> {
            seen.add(hash(entry.getString("Key")));
            workers.submit(() -> copy(entry));
        });
        workers.await();
        long[] inConsul = seen.build().sorted().toArray();
        job.rollcall().forEach(prefix + "?keys", key -> {
            if (Arrays.binarySearch(inConsul, hash(key.toString())) < 0) {
                report.note("keys that only Rollcall has, which stay", key.toString());
            }
        });
    }

    private static String path(String key) {
        return "/v1/kv/" + ConsulApi.escape(key);
    }

    /** FNV-1a. */
    private static long hash(String key) {
        return key.chars().asLongStream().reduce(0xcbf29ce484222325L, (hash, c) -> (hash ^ c) * 0x100000001b3L);
    }

    private void copy(JsonObject entry) {
        String key = entry.getString("Key");
        String session = Objects.requireNonNullElse(entry.getString("Session"), "");
        if (deleting.contains(session)) {
            report.leaveOut("keys that end with their session", key);
            return;
        }
        if (!session.isEmpty()) {
            report.leaveOut("locks, whose keys are copied without them", key);
        }
        // JSON has this character in place of bytes that are not UTF-8.
        if (key.contains("\uFFFD") && !job.consul().send(path(key), null, null).ok()) {
            report.add(Kind.KEY, key, Outcome.REFUSED, "its name is not UTF-8, so Consul does not list it as it is");
            return;
        }
        // No key has the highest index, so a dry run gets the refusals of a write without its effect.
        ConsulApi.Response created = write(entry, job.dryRun() ? Long.MAX_VALUE : 0);
        if (!created.ok()) {
            report.add(Kind.KEY, key, Outcome.REFUSED, created.reason());
        } else if (isTrue(created)) {
            report.add(Kind.KEY, key, Outcome.COPIED, "");
        } else {
            report.add(Kind.KEY, key, compare(entry), "");
        }
    }

    /** Handles a key that may exist in Rollcall. */
    private Outcome compare(JsonObject entry) {
        String path = path(entry.getString("Key"));
        if (!(job.rollcall().get(path) instanceof JsonArray found)) {
            return job.dryRun() ? Outcome.COPIED : Outcome.DIFFERENT;
        }
        JsonObject existing = found.getJsonObject(0);
        if (Arrays.equals(value(entry), value(existing)) && flags(entry).equals(flags(existing))) {
            return Outcome.UNCHANGED;
        }
        // The holder of a lock relies on its value.
        boolean replace = job.overwrite()
                && Objects.requireNonNullElse(existing.getString("Session"), "").isEmpty();
        return replace && (job.dryRun() || isTrue(write(entry, existing.getLong("ModifyIndex"))))
                ? Outcome.REPLACED
                : Outcome.DIFFERENT;
    }

    /** Writes a key if it has this index; 0 if it must not exist. */
    private ConsulApi.Response write(JsonObject entry, long index) {
        return job.rollcall()
                .put(path(entry.getString("Key")) + "?cas=" + index + "&flags=" + flags(entry), value(entry));
    }

    private static boolean isTrue(ConsulApi.Response response) {
        return response.ok() && response.body().strip().equals("true");
    }

    private static byte[] value(JsonObject entry) {
        return Base64.getDecoder().decode(Objects.requireNonNullElse(entry.getString("Value"), ""));
    }

    /** Flags are unsigned, and can exceed a long. */
    private static String flags(JsonObject entry) {
        return String.valueOf(entry.getValue("Flags", 0));
    }
}

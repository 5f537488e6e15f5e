package dev.rollcall.agent.cli.migrate;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.cli.migrate.ImportReport.Kind;
import dev.rollcall.agent.cli.migrate.ImportReport.Outcome;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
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
            report.leaveOut("sessions", session.text("Name"));
            if ("delete".equals(session.text("Behavior"))) {
                deleting.add(session.text("ID"));
            }
        });
        String prefix = path(job.prefix());
        LongStream.Builder seen = LongStream.builder();
        job.consul().forEachObject(prefix + "?recurse&consistent", entry -> {
            seen.add(hash(entry.text("Key")));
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
        return "/v1/kv/" + HttpCall.escape(key);
    }

    /** FNV-1a. */
    private static long hash(String key) {
        return key.chars().asLongStream().reduce(0xcbf29ce484222325L, (hash, c) -> (hash ^ c) * 0x100000001b3L);
    }

    private void copy(JsonReader entry) {
        String key = entry.text("Key");
        String session = entry.text("Session");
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
        HttpResult created = write(entry, job.dryRun() ? Long.MAX_VALUE : 0);
        if (created.ok()) {
            report.add(Kind.KEY, key, isTrue(created) ? Outcome.COPIED : compare(entry), "");
        } else {
            report.add(Kind.KEY, key, Outcome.REFUSED, created.reason());
        }
    }

    /** Handles a key that may exist in Rollcall. */
    private Outcome compare(JsonReader entry) {
        String path = path(entry.text("Key"));
        if (!(job.rollcall().get(path) instanceof JsonArray found)) {
            return job.dryRun() ? Outcome.COPIED : Outcome.DIFFERENT;
        }
        JsonReader existing = job.rollcall().object(path, found.getValue(0));
        if (Arrays.equals(value(entry), value(existing)) && flags(entry).equals(flags(existing))) {
            return Outcome.UNCHANGED;
        }
        // The holder of a lock relies on its value.
        boolean replace = job.overwrite() && existing.text("Session").isEmpty();
        return replace && (job.dryRun() || isTrue(write(entry, existing.longNumber("ModifyIndex"))))
                ? Outcome.REPLACED
                : Outcome.DIFFERENT;
    }

    /** Writes a key if it has this index; 0 if it must not exist. */
    private HttpResult write(JsonReader entry, long index) {
        return job.rollcall().put(path(entry.text("Key")) + "?cas=" + index + "&flags=" + flags(entry), value(entry));
    }

    private static boolean isTrue(HttpResult response) {
        return response.ok() && response.body().strip().equals("true");
    }

    private static byte[] value(JsonReader entry) {
        return Base64.getDecoder().decode(entry.text("Value"));
    }

    /** Flags are unsigned, and can exceed a long. */
    private static String flags(JsonReader entry) {
        return String.valueOf(entry.source().getValue("Flags", 0));
    }
}

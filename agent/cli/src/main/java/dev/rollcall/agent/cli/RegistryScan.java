package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds the prefixes that look like the registry of a framework. It reads the names of all keys, and one value in each directory. */
final class RegistryScan {
    private static final int MAX_DIRECTORIES = 20_000;
    private static final int SAMPLES_PER_CALL = 16;
    private static final int MAX_NAMED = 5;

    /** JSON comes first, since any text may be a host name. */
    private static final List<KeyFormat> ORDER =
            List.of(KeyFormat.KRATOS, KeyFormat.KITEX, KeyFormat.ETCD_NAMING, KeyFormat.GO_ZERO, KeyFormat.PLAIN);

    private RegistryScan() {}

    /** A prefix to adopt. */
    record Found(String prefix, KeyFormat format, long keys, List<String> services) {
        Found with(Found other) {
            return new Found(
                    prefix,
                    format,
                    keys + other.keys,
                    Stream.concat(services.stream(), other.services.stream()).toList());
        }

        String command() {
            String quoted =
                    prefix.matches("[\\w./:@=+,][\\w./:@=+,-]*") ? prefix : "'" + prefix.replace("'", "'\\''") + "'";
            return "rollcall adopt " + quoted + " --format " + format.text();
        }

        String line() {
            String names = String.join(", ", services.subList(0, Math.min(services.size(), MAX_NAMED)))
                    + (services.size() > MAX_NAMED ? " and " + (services.size() - MAX_NAMED) + " more" : "");
            return command() + "  # " + keys + (keys == 1 ? " key of " : " keys of ") + names;
        }

        JsonObject toJson() {
            return JsonObject.of(
                    "prefix",
                    prefix,
                    "format",
                    format.text(),
                    "keys",
                    keys,
                    "services",
                    services,
                    "command",
                    command());
        }
    }

    /** @param sample its first key with a lease, or else its first one */
    private record Directory(KeyValue sample, long keys) {
        Directory with(Directory later) {
            return new Directory(sample.getLease() == 0 ? later.sample : sample, keys + later.keys);
        }
    }

    /** @param below a prefix; empty for all keys */
    static List<Found> of(BlockingEtcdClient calls, String below, List<KeyRule> rules) {
        List<Directory> directories = directories(calls, below, rules);
        Map<String, Found> found = new TreeMap<>();
        for (int first = 0; first < directories.size(); first += SAMPLES_PER_CALL) {
            List<Directory> some = directories.subList(first, Math.min(first + SAMPLES_PER_CALL, directories.size()));
            TxnRequest.Builder request = TxnRequest.newBuilder();
            some.forEach(one -> request.addSuccess(
                    TxnParts.get(KeyRange.key(one.sample().getKey()).request())));
            TxnResponse read = calls.call(EtcdMethod.TXN, request.build(), TxnResponse.parser());
            for (int i = 0; i < some.size(); i++) {
                long keys = some.get(i).keys();
                read.getResponses(i).getResponseRange().getKvsList().stream()
                        .flatMap(sample -> recognize(sample, keys).stream())
                        .forEach(one -> found.merge(one.command(), one, Found::with));
            }
        }
        return List.copyOf(found.values());
    }

    private static List<Directory> directories(BlockingEtcdClient calls, String below, List<KeyRule> rules) {
        Map<String, Directory> directories = new TreeMap<>();
        calls.scan(KeyRange.prefix(ByteString.copyFromUtf8(below)).request().setKeysOnly(true), pair -> {
            String key = pair.getKey().toStringUtf8();
            String directory = key.substring(0, key.lastIndexOf('/') + 1);
            boolean isNew = !KeyRule.isReserved(key)
                    && !(key.startsWith("rollcall-", directory.length()) && key.matches(".*-\\p{XDigit}{8}"))
                    && rules.stream().noneMatch(rule -> !rule.publishes() && key.startsWith(rule.prefix()));
            // Keys without a lease are mostly configuration, and must not displace the others.
            boolean fits = directories.size() < (pair.getLease() == 0 ? MAX_DIRECTORIES / 2 : MAX_DIRECTORIES);
            if (directory.length() > 1 && isNew && (fits || directories.containsKey(directory))) {
                directories.merge(directory, new Directory(pair, 1), Directory::with);
            }
        });
        return List.copyOf(directories.values());
    }

    static Optional<Found> recognize(KeyValue sample, long keys) {
        String key = sample.getKey().toStringUtf8();
        String directory = key.substring(0, key.lastIndexOf('/') + 1);
        String name = KeyRule.nameOf(directory);
        String parent = directory.substring(0, directory.length() - name.length() - 1);
        if (!Labels.isName(name) || !PlainText.escape(directory).equals(directory) || directory.startsWith("-")) {
            return Optional.empty();
        }
        return ORDER.stream()
                .filter(format -> fits(format, key.substring(directory.length()), sample))
                .findFirst()
                .map(format -> new Found(
                        format.hasParent() && parent.length() > 1 ? parent : directory, format, keys, List.of(name)));
    }

    /** An address alone could be a setting, unless it has a lease. */
    private static boolean fits(KeyFormat format, String last, KeyValue sample) {
        String value = sample.getValue().toStringUtf8();
        boolean plausible = switch (format) {
            case GO_ZERO -> sample.getLease() != 0 && last.matches("[0-9]+") && !value.contains("://");
            case PLAIN -> sample.getLease() != 0;
            case KITEX -> value.contains("\"network\"") || value.contains("\"weight\"");
            case KRATOS, ETCD_NAMING -> true;
        };
        try {
            return plausible
                    && format.decode("any", sample.getKey().toStringUtf8(), value)
                                    .port()
                            != 0;
        } catch (InvalidServiceException other) {
            return false;
        }
    }
}

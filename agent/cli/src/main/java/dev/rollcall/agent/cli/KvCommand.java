package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Base64;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "kv",
        description = "Reads and writes keys.",
        subcommands = {KvCommand.Get.class, KvCommand.Put.class, KvCommand.Del.class, KvCommand.Watch.class},
        footer = {"", "Example: rollcall kv get --prefix rollcall/instances/"})
final class KvCommand {
    /** Base class of commands that select a key or all keys with a prefix. */
    abstract static class RangeCommand extends RemoteCommand {
        @Parameters(paramLabel = "KEY", description = "the key")
        String key = "";

        @Option(names = "--prefix", description = "all keys that begin with KEY; an empty KEY selects all keys")
        boolean prefix;

        final KeyRange keys() {
            return prefix ? KeyRange.prefix(ByteString.copyFromUtf8(key)) : KeyRange.key(ByteString.copyFromUtf8(key));
        }

        /** Prints a key or value, which need not be valid text. */
        final void println(ByteString line) {
            ((BinaryPrintWriter) out()).println(line);
        }
    }

    @Command(
            name = "get",
            description =
                    "Prints a key, or all keys with a prefix: key and value on separate lines. Exit code 1 if KEY does"
                            + " not exist.",
            footer = {"", "Example: rollcall kv get config/limit"})
    static final class Get extends RangeCommand implements Runnable {
        @Option(names = "--rev", paramLabel = "N", description = "revision to read (default: latest)")
        private long revision;

        @Option(names = "--limit", paramLabel = "N", description = "maximum number of keys (default: all)")
        private long limit;

        @Option(names = "--keys-only", description = "omits the values")
        private boolean keysOnly;

        @Option(
                names = "--serializable",
                description = "reads from the endpoint without contacting the leader; may return old data")
        private boolean serializable;

        @Override
        public void run() {
            refuseIf(revision < 0, "--rev must not be negative");
            refuseIf(limit < 0, "--limit must not be negative");
            RangeRequest request = keys().request()
                    .setRevision(revision)
                    .setLimit(limit)
                    .setKeysOnly(keysOnly)
                    .setSerializable(serializable)
                    .build();
            RangeResponse response = send(EtcdMethod.RANGE, request, RangeResponse.parser());
            if (json()) {
                JsonArray pairs = new JsonArray();
                response.getKvsList().forEach(pair -> pairs.add(KvCommand.json(pair)));
                out().println(revisionJson(response.getHeader())
                        .put("count", response.getCount())
                        .put("more", response.getMore())
                        .put("kvs", pairs)
                        .encode());
            } else {
                for (KeyValue pair : response.getKvsList()) {
                    println(pair.getKey());
                    if (!keysOnly) {
                        println(pair.getValue());
                    }
                }
            }
            if (response.getKvsCount() == 0 && !prefix) {
                throw new CommandException("key '" + key + "' does not exist");
            }
        }
    }

    @Command(
            name = "put",
            description = "Sets a key.",
            footer = {"", "Example: rollcall kv put config/limit 100"})
    static final class Put extends RemoteCommand implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "KEY", description = "the key")
        private String key = "";

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "VALUE",
                description = "the value (default: standard input)")
        private @Nullable String value;

        @Option(names = "--lease", paramLabel = "ID", description = "lease of the key, in hexadecimal")
        private @Nullable String lease;

        @Override
        public Integer call() throws IOException {
            PutRequest request = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(value == null ? ByteString.readFrom(System.in) : ByteString.copyFromUtf8(value))
                    .setLease(leaseId())
                    .build();
            PutResponse response = send(EtcdMethod.PUT, request, PutResponse.parser());
            printResult(revisionJson(response.getHeader()), "OK");
            return 0;
        }

        private long leaseId() {
            try {
                return lease == null ? 0 : Long.parseUnsignedLong(lease, 16);
            } catch (NumberFormatException e) {
                throw usage("--lease: '" + lease + "' is not a lease id in hexadecimal");
            }
        }
    }

    @Command(
            name = "del",
            description = "Deletes a key, or all keys with a prefix, and prints the number of deleted keys.",
            footer = {"", "Example: rollcall kv del --prefix config/"})
    static final class Del extends RangeCommand implements Runnable {
        @Option(names = "--force", description = "accepts an empty KEY with --prefix, and deletes all keys")
        private boolean force;

        @Override
        public void run() {
            // An unset variable of a script must not empty the store.
            refuseIf(prefix && key.isEmpty() && !force, "an empty prefix selects all keys: add --force to delete them");
            var request = DeleteRangeRequest.newBuilder().setKey(keys().start()).setRangeEnd(keys().end());
            DeleteRangeResponse response = send(EtcdMethod.DELETE_RANGE, request.build(), DeleteRangeResponse.parser());
            JsonObject result = revisionJson(response.getHeader()).put("deleted", response.getDeleted());
            printResult(result, Long.toString(response.getDeleted()));
        }
    }

    @Command(
            name = "watch",
            description = "Prints changes of a key, or of all keys with a prefix, until interrupted or disconnected.",
            footer = {"", "Example: rollcall kv watch --prefix rollcall/endpoints/orders/"})
    static final class Watch extends RangeCommand implements Callable<Integer> {
        @Option(names = "--rev", paramLabel = "N", description = "first revision (default: the next one)")
        private long revision;

        @Option(
                names = "--count",
                paramLabel = "N",
                description = "exits after this number of changes (default: never)")
        private long count;

        private long shown;

        @Override
        public Integer call() throws IOException, InterruptedException {
            refuseIf(revision < 0, "--rev must not be negative");
            refuseIf(count < 0, "--count must not be negative");
            var create = WatchCreateRequest.newBuilder()
                    .setKey(keys().start())
                    .setRangeEnd(keys().end())
                    .setStartRevision(revision);
            var request = WatchRequest.newBuilder().setCreateRequest(create);
            try (BlockingEtcdClient calls = etcdClient()) {
                calls.stream(EtcdMethod.WATCH, request.build(), WatchResponse.parser(), this::showAll);
            }
            if (wantsMore()) {
                throw new CommandException("the server ended the watch");
            }
            return 0;
        }

        /** Prints changes as they arrive. */
        private boolean showAll(WatchResponse response) {
            for (Event event : response.getEventsList()) {
                if (wantsMore()) {
                    show(event);
                    shown++;
                }
            }
            if (out().checkError() || response.getCanceled()) {
                throw new CommandException(response.getCanceled() ? reason(response) : CommandException.NO_OUTPUT);
            }
            return wantsMore();
        }

        private boolean wantsMore() {
            return count == 0 || shown < count;
        }

        private static String reason(WatchResponse response) {
            return response.getCompactRevision() > 0
                    ? "the revision has been compacted: history starts at revision " + response.getCompactRevision()
                    : response.getCancelReason();
        }

        private void show(Event event) {
            if (json()) {
                JsonObject json = new JsonObject().put("type", event.getType().name());
                out().println(json.mergeIn(KvCommand.json(event.getKv())).encode());
            } else {
                out().println(event.getType().name());
                println(event.getKv().getKey());
                println(event.getKv().getValue());
            }
        }
    }

    /** Converts a key and its value to JSON: as text if they are valid UTF-8, else in Base64 under another name. */
    static JsonObject json(KeyValue pair) {
        JsonObject json = new JsonObject();
        put(json, "key", pair.getKey());
        put(json, "value", pair.getValue());
        return json.put("createRevision", pair.getCreateRevision())
                .put("modRevision", pair.getModRevision())
                .put("version", pair.getVersion())
                .put("lease", pair.getLease() == 0 ? null : Long.toHexString(pair.getLease()));
    }

    private static void put(JsonObject json, String name, ByteString bytes) {
        if (bytes.isValidUtf8()) {
            json.put(name, bytes.toStringUtf8());
        } else {
            json.put(name + "Base64", Base64.getEncoder().encodeToString(bytes.toByteArray()));
        }
    }

    private static JsonObject revisionJson(ResponseHeader header) {
        return new JsonObject().put("revision", header.getRevision());
    }
}

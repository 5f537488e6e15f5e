package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseHeader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Base64;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "kv",
        description = "Reads and writes keys.",
        subcommands = {KvCommand.Get.class, KvCommand.Put.class, KvCommand.Del.class, KvWatchCommand.class},
        footer = {"", "Example: rollcall kv get --prefix rollcall/instances/"})
final class KvCommand {
    @Command(
            name = "get",
            description =
                    "Prints a key, or all keys with a prefix: key and value on separate lines. Exit code 1 if KEY does"
                            + " not exist.",
            footer = {"", "Example: rollcall kv get config/limit"})
    static final class Get extends RemoteCommand implements Runnable {
        @Mixin
        private KeyOptions range = new KeyOptions();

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
            warnIfNegative("--rev", revision);
            warnIfNegative("--limit", limit);
            RangeRequest request = range.keys()
                    .request()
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
            if (response.getKvsCount() == 0 && !range.isPrefix()) {
                throw new CommandException("key '" + range.text() + "' does not exist");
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
            String given = value;
            PutRequest request = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(given == null ? ByteString.readFrom(System.in) : ByteString.copyFromUtf8(given))
                    .setLease(leaseId())
                    .build();
            PutResponse response = send(EtcdMethod.PUT, request, PutResponse.parser());
            printResult(revisionJson(response.getHeader()), "OK");
            return 0;
        }

        private long leaseId() {
            String given = lease;
            if (given == null) {
                return 0;
            }
            try {
                return Long.parseUnsignedLong(given, 16);
            } catch (NumberFormatException e) {
                throw usage("--lease: '" + given + "' is not a lease id in hexadecimal");
            }
        }
    }

    @Command(
            name = "del",
            description = "Deletes a key, or all keys with a prefix, and prints the number of deleted keys.",
            footer = {"", "Example: rollcall kv del --prefix config/"})
    static final class Del extends RemoteCommand implements Runnable {
        @Mixin
        private KeyOptions range = new KeyOptions();

        @Override
        public void run() {
            DeleteRangeRequest request = DeleteRangeRequest.newBuilder()
                    .setKey(range.keys().start())
                    .setRangeEnd(range.keys().end())
                    .build();
            DeleteRangeResponse response = send(EtcdMethod.DELETE_RANGE, request, DeleteRangeResponse.parser());
            JsonObject result = revisionJson(response.getHeader()).put("deleted", response.getDeleted());
            printResult(result, Long.toString(response.getDeleted()));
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

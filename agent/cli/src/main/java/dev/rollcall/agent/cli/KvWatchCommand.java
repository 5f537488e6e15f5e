package dev.rollcall.agent.cli;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "watch",
        description = "Prints changes of a key, or of all keys with a prefix, until interrupted or disconnected.",
        footer = {"", "Example: rollcall kv watch --prefix rollcall/endpoints/orders/"})
final class KvWatchCommand extends RemoteCommand {
    @Mixin
    private KeyOptions range = new KeyOptions();

    @Option(names = "--rev", paramLabel = "N", description = "first revision (default: the next one)")
    private long revision;

    @Option(names = "--count", paramLabel = "N", description = "exits after this number of changes (default: never)")
    private long count;

    private long shown;
    private final Promise<@Nullable Void> done = Promise.promise();

    @Override
    public Integer call() {
        requireNotNegative("--rev", revision);
        requireNotNegative("--count", count);
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(range.first())
                        .setRangeEnd(range.end())
                        .setStartRevision(revision))
                .build();
        try (BlockingEtcdClient calls = etcdClient()) {
            calls.open(EtcdMethod.WATCH, request, new Changes());
            done.future().toCompletionStage().toCompletableFuture().get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new CommandException(String.valueOf(cause.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException("interrupted");
        }
        return 0;
    }

    /** Prints changes as they arrive. Blocking the event loop applies back-pressure to the sender. */
    private final class Changes implements StreamSink {
        @Override
        public void send(byte[] message) {
            WatchResponse response;
            try {
                response = WatchResponse.parseFrom(message);
            } catch (InvalidProtocolBufferException e) {
                done.tryFail(e);
                return;
            }
            for (Event event : response.getEventsList()) {
                if (count == 0 || shown < count) {
                    show(event);
                    shown++;
                }
            }
            if (out().checkError()) {
                done.tryFail(new CommandException(CommandException.NO_OUTPUT));
            } else if (response.getCanceled()) {
                done.tryFail(new CommandException(reason(response)));
            } else if (count > 0 && shown >= count) {
                done.tryComplete();
            }
        }

        @Override
        public void end(@Nullable EtcdException error) {
            done.tryFail(error == null ? new CommandException("the server ended the watch") : error);
        }
    }

    private static String reason(WatchResponse response) {
        return response.getCompactRevision() > 0
                ? "the revision has been compacted: history starts at revision " + response.getCompactRevision()
                : response.getCancelReason();
    }

    private void show(Event event) {
        if (json()) {
            JsonObject json = new JsonObject().put("type", event.getType().name());
            out().println(json.mergeIn(KeyValueJson.json(event.getKv())).encode());
        } else {
            out().println(event.getType().name());
            println(event.getKv().getKey());
            println(event.getKv().getValue());
        }
    }
}

package dev.rollcall.agent.cli;

import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "watch",
        description = "Prints changes of a key, or of all keys with a prefix, until interrupted or disconnected.",
        footer = {"", "Example: rollcall kv watch --prefix rollcall/endpoints/orders/"})
final class KvWatchCommand extends RemoteCommand implements Callable<Integer> {
    @Mixin
    private KeyOptions range = new KeyOptions();

    @Option(names = "--rev", paramLabel = "N", description = "first revision (default: the next one)")
    private long revision;

    @Option(names = "--count", paramLabel = "N", description = "exits after this number of changes (default: never)")
    private long count;

    private long shown;

    @Override
    public Integer call() throws IOException, InterruptedException {
        refuseIf(revision < 0, "--rev must not be negative");
        refuseIf(count < 0, "--count must not be negative");
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(range.keys().start())
                        .setRangeEnd(range.keys().end())
                        .setStartRevision(revision))
                .build();
        try (BlockingEtcdClient calls = etcdClient()) {
            calls.stream(EtcdMethod.WATCH, request, WatchResponse.parser(), this::showAll);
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

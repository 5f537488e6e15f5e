package dev.rollcall.agent.adapters.consul.http.kv;

import dev.rollcall.agent.adapters.consul.ListSource;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.stream.Collectors;

/** Encodes a list as JSON, and reads each part from the store when it is due. */
final class StoreList {
    /** Memory reserved for a part. */
    static final long PART_BYTES = 2 << 20;

    private StoreList() {}

    /**
     * Sends a list and ends the response.
     *
     * @param allowEmpty whether an empty list is a result, and not 404
     */
    static Future<Void> send(
            RoutingContext context, QueryRunner.Mode mode, ListSource source, BodyMemory memory, boolean allowEmpty) {
        PartStream.Source parts = stream -> source.next().compose(elements -> {
            boolean last = source.pages().isDone();
            if (!context.response().headWritten() && (last || !elements.isEmpty())) {
                mode.setHeaders(context, source.pages().revision());
                if (elements.isEmpty() && !allowEmpty) {
                    return context.response().setStatusCode(404).end();
                }
            }
            return write(context, stream, "[", elements, last ? "]" : "");
        });
        return sendParts(context, memory, PART_BYTES, parts);
    }

    /** Sends a body, and holds this much memory while it reads and writes a part. */
    static Future<Void> sendParts(RoutingContext context, BodyMemory memory, long bytes, PartStream.Source parts) {
        return PartStream.send(
                context, () -> memory.queued() > 0, stream -> memory.hold(bytes, () -> parts.next(stream)));
    }

    /** Writes a part of a list. Only the first one gets {@code begin}, and only the last one has an {@code end}. */
    static Future<Void> write(RoutingContext context, PartStream stream, String begin, List<?> elements, String end) {
        if (elements.isEmpty() && end.isEmpty()) {
            return Future.succeededFuture();
        }
        boolean first = !context.response().headWritten();
        if (first) {
            ConsulResponse.jsonHead(context);
        }
        boolean pretty = context.request().params().contains("pretty");
        String before = first ? begin : elements.isEmpty() ? "" : ",";
        String text = elements.stream()
                .map(element -> pretty ? Json.encodePrettily(element) : Json.encode(element))
                .collect(Collectors.joining(",", before, end));
        return stream.write(Buffer.buffer(text), !end.isEmpty());
    }
}

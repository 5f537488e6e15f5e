package dev.rollcall.agent.http.consul.kv;

import dev.rollcall.agent.consul.ListSource;
import dev.rollcall.agent.http.PartStream;
import dev.rollcall.agent.http.body.BodyMemory;
import dev.rollcall.agent.http.consul.common.ConsulResponse;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.ext.web.RoutingContext;
import java.util.stream.Collectors;

/** Encodes a list as JSON, and reads each part from the store when it is due. */
public final class StoreList {
    /** Memory reserved for a part. */
    static final long PART_BYTES = 2 << 20;

    private StoreList() {}

    /**
     * Sends a list and ends the response.
     *
     * @param allowEmpty whether an empty list is a result, and not 404
     */
    public static Future<Void> send(
            RoutingContext context, QueryRunner.Mode mode, ListSource source, BodyMemory memory, boolean allowEmpty) {
        boolean pretty = context.request().params().contains("pretty");
        return PartStream.send(
                context,
                () -> memory.queued() > 0,
                stream -> memory.hold(
                        PART_BYTES,
                        () -> source.next().compose(elements -> {
                            boolean last = source.isDone();
                            boolean first = !context.response().headWritten();
                            if (elements.isEmpty() && !last) {
                                return Future.succeededFuture();
                            }
                            if (first) {
                                mode.setHeaders(context, source.revision());
                                if (elements.isEmpty() && !allowEmpty) {
                                    return context.response().setStatusCode(404).end();
                                }
                                ConsulResponse.jsonHead(context);
                            }
                            String before = first ? "[" : elements.isEmpty() ? "" : ",";
                            return stream.write(
                                    Buffer.buffer(elements.stream()
                                            .map(element ->
                                                    pretty ? Json.encodePrettily(element) : Json.encode(element))
                                            .collect(Collectors.joining(",", before, last ? "]" : ""))),
                                    last);
                        })));
    }
}

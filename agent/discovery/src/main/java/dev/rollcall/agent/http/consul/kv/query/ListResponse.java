package dev.rollcall.agent.http.consul.kv.query;

import dev.rollcall.agent.http.body.BodyMemory;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.function.Predicate;

/**
 * Sends a JSON list in parts. Each part is read from the store after the client has read the previous one, because lists can
 * be long and clients slow. Confined to the event loop of its request.
 */
public final class ListResponse {
    /** Memory reserved for a part. */
    private static final long PART_BYTES = 2 << 20;

    private final ListSource source;
    private final BodyMemory memory;
    private final PartWriter writer;
    private final boolean pretty;
    private boolean begun;

    public ListResponse(RoutingContext context, ListSource source, BodyMemory memory) {
        this.source = source;
        this.memory = memory;
        this.writer = new PartWriter(context, memory);
        this.pretty = context.request().params().contains("pretty");
    }

    /**
     * Sends the list and ends the response.
     *
     * @param begin sets the headers, when it is known whether the list is empty; returns false if it has sent another response
     */
    public Future<Void> send(Predicate<Boolean> begin) {
        return memory.hold(
                        PART_BYTES,
                        () -> source.next().compose(elements -> {
                            boolean last = source.isDone();
                            if (!begun && (last || !elements.isEmpty()) && !begin.test(elements.isEmpty())) {
                                return Future.succeededFuture(true);
                            }
                            Buffer part = encode(elements, last);
                            return part.length() == 0
                                    ? Future.succeededFuture(false)
                                    : writer.write(part, last).map(last);
                        }))
                .compose(done -> done ? Future.succeededFuture() : send(begin));
    }

    private Buffer encode(List<?> elements, boolean last) {
        Buffer part = Buffer.buffer();
        for (Object element : elements) {
            part.appendString(begun ? "," : "[")
                    .appendString(pretty ? Json.encodePrettily(element) : Json.encode(element));
            begun = true;
        }
        if (last) {
            part.appendString(begun ? "]" : "[]");
        }
        return part;
    }
}

package dev.rollcall.agent.transport.http.message;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The headers and the body of a response with status 200, which is sent once. */
public final class Reply {
    private static final int USUAL_HEADERS = 8;

    private final List<CharSequence> headers = new ArrayList<>(2 * USUAL_HEADERS);
    private final @Nullable Buffer whole;
    private final Iterator<Buffer> parts;

    private Reply(@Nullable Buffer whole, Iterator<Buffer> parts) {
        this.whole = whole;
        this.parts = parts;
    }

    public static Reply of(Buffer body) {
        return new Reply(body, List.of(body).iterator());
    }

    /** @param parts at least one. Each may be encoded when it is requested */
    public static Reply inParts(Iterator<Buffer> parts) {
        return new Reply(null, parts);
    }

    /** Adds a header that it does not have yet. */
    public Reply with(CharSequence name, CharSequence value) {
        headers.add(name);
        headers.add(value);
        return this;
    }

    /** Returns names and values in turn. */
    public List<CharSequence> headers() {
        return headers;
    }

    /** Returns the body, unless it comes in parts. */
    public @Nullable Buffer whole() {
        return whole;
    }

    public Iterator<Buffer> parts() {
        return parts;
    }

    /** Sets the headers of a response, and returns that. */
    public HttpServerResponse putHeaders(HttpServerResponse response) {
        for (int at = 0; at < headers.size(); at += 2) {
            response.putHeader(headers.get(at), headers.get(at + 1));
        }
        return response;
    }
}

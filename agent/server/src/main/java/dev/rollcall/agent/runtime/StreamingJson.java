package dev.rollcall.agent.runtime;

import io.vertx.core.json.jackson.JacksonCodec;
import io.vertx.core.spi.JsonFactory;
import io.vertx.core.spi.json.JsonCodec;

/**
 * Makes Vert.x use Jackson's streaming parser. Otherwise it would select jackson-databind, a dependency of the YAML parser,
 * and load some hundred unneeded classes on an event loop during the first response.
 */
public final class StreamingJson implements JsonFactory {
    @Override
    public int order() {
        return Integer.MIN_VALUE;
    }

    @Override
    public JsonCodec codec() {
        return new JacksonCodec();
    }
}

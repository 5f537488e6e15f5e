package dev.rollcall.agent.server.runtime;

import com.fasterxml.jackson.core.JsonFactory.Feature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.jackson.JacksonCodec;
import io.vertx.core.spi.JsonFactory;
import io.vertx.core.spi.json.JsonCodec;
import java.io.IOException;

/**
 * Makes Vert.x use Jackson's streaming parser. Otherwise it would select jackson-databind, which only definitions need,
 * and load some hundred classes on an event loop during the first response.
 */
public final class StreamingJson implements JsonFactory {
    @Override
    public int order() {
        return Integer.MIN_VALUE;
    }

    @Override
    public JsonCodec codec() {
        return new Codec();
    }

    /**
     * Keeps no field names between texts. A factory would keep thousands of them, and callers choose the names in records and
     * registrations, with up to 50,000 characters each. Bytes need a factory of their own, because Jackson checks their UTF-8
     * only with a table of names.
     */
    private static final class Codec extends JacksonCodec {
        private final com.fasterxml.jackson.core.JsonFactory settings = com.fasterxml.jackson.core.JsonFactory.builder()
                .disable(Feature.INTERN_FIELD_NAMES)
                .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
                .build();
        private final com.fasterxml.jackson.core.JsonFactory withoutNames =
                settings.rebuild().disable(Feature.CANONICALIZE_FIELD_NAMES).build();

        @Override
        public <T> T fromString(String json, Class<T> type) {
            try {
                return fromParser(withoutNames.createParser(json), type);
            } catch (IOException e) {
                throw new DecodeException("Failed to decode:" + e.getMessage(), e);
            }
        }

        @Override
        public <T> T fromBuffer(Buffer json, Class<T> type) {
            try {
                return fromParser(settings.copy().createParser(json.getBytes()), type);
            } catch (IOException e) {
                throw new DecodeException("Failed to decode:" + e.getMessage(), e);
            }
        }
    }
}

package dev.rollcall.agent.server.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

class StreamingJsonTest {
    private static final String JSON = "{\"chosen by a caller\":1}";

    /** A name that two parsers return as the same object has stayed in memory in between. */
    @Test
    void keepsNoFieldNames() {
        assertEquals("chosen by a caller", name(new JsonObject(JSON)));
        assertNotSame(name(new JsonObject(JSON)), name(new JsonObject(JSON)));
        assertNotSame(name(new JsonObject(Buffer.buffer(JSON))), name(new JsonObject(Buffer.buffer(JSON))));
    }

    private static String name(JsonObject json) {
        return json.fieldNames().iterator().next();
    }
}

package dev.rollcall.registry.model;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import dev.rollcall.registry.platform.settings.TextFile;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Parses untrusted JSON with little memory: as objects, short values take thirty times the memory of their text. Each method
 * throws an {@link InvalidServiceException}, whose message never quotes the text, because that may have secrets.
 */
public final class JsonInput {
    /** A field has two tokens. */
    private static final int MAX_TOKENS = 40_000;

    private static final int MAX_DEPTH = 64;

    /** It keeps no field names between texts, since callers choose them. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxTokenCount(MAX_TOKENS)
                    .maxNestingDepth(MAX_DEPTH)
                    .build())
            .build();

    private JsonInput() {}

    /** Parses an object, such as a stored record. {@code what} names it in errors. */
    public static JsonObject object(String what, String text) {
        return asObject(what, parse(what, text, false));
    }

    /** Parses the body of a request as an object. An empty one has no fields. */
    public static JsonObject objectOfRequest(byte[] body) {
        return body.length == 0 ? new JsonObject() : asObject("the body", ofRequest(body));
    }

    public static @Nullable Object ofRequest(byte[] body) {
        try {
            return ofRequest(TextFile.decode("the body", body));
        } catch (IOException e) {
            throw new InvalidServiceException(String.valueOf(e.getMessage()));
        }
    }

    /** Parses any value. Refuses what would be lost: a field that is given twice, and a text that no response could contain. */
    public static @Nullable Object ofRequest(String body) {
        Object json = parse("the body", body, true);
        if (body.contains("\\u") && !StandardCharsets.UTF_8.newEncoder().canEncode(Json.encode(json))) {
            throw new InvalidServiceException("a string contains half of a surrogate pair, such as \\ud800");
        }
        return json;
    }

    private static JsonObject asObject(String what, @Nullable Object json) {
        if (json instanceof JsonObject object) {
            return object;
        }
        throw new InvalidServiceException(what + " is not a JSON object");
    }

    private static @Nullable Object parse(String what, String text, boolean uniqueFields) {
        try {
            JsonParser parser = FACTORY.createParser(text);
            return JacksonCodec.fromParser(
                    parser.configure(JsonParser.Feature.STRICT_DUPLICATE_DETECTION, uniqueFields), Object.class);
        } catch (DecodeException | IOException e) {
            throw new InvalidServiceException(what + problemOf(e.getCause()));
        }
    }

    private static String problemOf(@Nullable Throwable cause) {
        if (cause instanceof StreamConstraintsException) {
            return " has more than " + MAX_TOKENS + " names and values, more than " + MAX_DEPTH
                    + " levels, or a name or number that is too long";
        }
        if (!(cause instanceof JsonParseException syntax) || syntax.getLocation() == null) {
            return " is not a JSON object";
        }
        JsonLocation at = syntax.getLocation();
        String place = " (line " + at.getLineNr() + ", column " + at.getColumnNr() + ")";
        return syntax.getOriginalMessage().startsWith("Duplicate")
                ? " has a field that is given twice" + place + ": give it once"
                : " is not a JSON object" + place;
    }
}

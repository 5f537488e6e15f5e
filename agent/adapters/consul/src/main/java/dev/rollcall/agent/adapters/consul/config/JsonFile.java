package dev.rollcall.agent.adapters.consul.config;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a JSON file into fields with their lines. As in Consul, null is the same as a missing field. */
record JsonFile(Path file, JsonParser parser) {
    private static final StreamReadConstraints LIMITS = StreamReadConstraints.builder()
            .maxNestingDepth(ConfigField.MAX_DEPTH)
            .build();
    private static final JsonFactory FACTORY =
            JsonFactory.builder().streamReadConstraints(LIMITS).build();

    private static final Pattern TOKEN = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"?|[\\w.+-]++|\\S");

    /** Returns a text with one comma between any two items, and none elsewhere. Its lines stay. */
    static String withCommas(String text) {
        StringBuilder mended = new StringBuilder();
        Matcher token = TOKEN.matcher(text);
        boolean afterItem = false;
        int end = 0;
        while (token.find()) {
            mended.append(text, end, token.start());
            end = token.end();
            char first = text.charAt(token.start());
            if (first != ',') {
                mended.append(afterItem && "]}:".indexOf(first) < 0 ? "," : "").append(token.group());
                afterItem = "[{:".indexOf(first) < 0;
            }
        }
        return mended.toString();
    }

    static List<ConfigField> parse(Path file, String text) throws ConfigException {
        try (JsonParser parser = FACTORY.createParser(text)) {
            return new JsonFile(file, parser).root();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<ConfigField> root() throws ConfigException {
        try {
            JsonToken first = parser.nextToken();
            if (first == null) {
                return List.of();
            }
            if (first != JsonToken.START_OBJECT) {
                throw wrong("the file has to be an object, such as {\"service\": {..}}");
            }
            List<ConfigField> fields = block().fields();
            if (parser.nextToken() != null) {
                throw wrong("text follows the object: for several services, use {\"services\": [..]}");
            }
            return fields;
        } catch (JsonEOFException e) {
            throw wrong("the file ends too early: a quote, a bracket or a brace is missing");
        } catch (StreamConstraintsException e) {
            throw wrong("the JSON is nested too deeply, or a number or a name is too long");
        } catch (IOException e) {
            // The message of the parser would quote the file, which can have secrets.
            throw wrong("invalid JSON: check the commas and quotes here and before; comments need a file in HCL");
        }
    }

    private ConfigField.Block block() throws IOException, ConfigException {
        Map<String, ConfigField> fields = new LinkedHashMap<>();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            int line = parser.currentTokenLocation().getLineNr();
            if (parser.nextToken() != JsonToken.VALUE_NULL) {
                ConfigField field = new ConfigField(name, value(name), file, line);
                ConfigField earlier = fields.put(name, field);
                if (earlier != null && !earlier.value().equals(field.value())) {
                    throw field.repeated();
                }
            }
        }
        return new ConfigField.Block(List.copyOf(fields.values()));
    }

    private Object value(String name) throws IOException, ConfigException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> block();
            case START_ARRAY -> {
                List<ConfigField> items = new ArrayList<>();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    int line = parser.currentTokenLocation().getLineNr();
                    if (parser.currentToken() != JsonToken.VALUE_NULL) {
                        items.add(new ConfigField(name, value(name), file, line));
                    }
                }
                yield new ConfigField.Items(items);
            }
            case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> parser.getNumberValue();
            default -> parser.getText();
        };
    }

    private ConfigException wrong(String what) {
        JsonLocation at = parser.currentLocation();
        return new ConfigException(
                ConfigField.place(file, at.getLineNr()) + ", column " + at.getColumnNr() + ": " + what);
    }
}

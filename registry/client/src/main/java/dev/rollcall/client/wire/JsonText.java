package dev.rollcall.client.wire;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads and writes JSON (RFC 8259) as maps, lists, strings, longs, doubles and booleans. */
final class JsonText {
    private static final int MAX_DEPTH = 200;
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";

    private final String text;
    private int position;

    private JsonText(String text) {
        this.text = text;
    }

    /** Throws {@link IllegalArgumentException} unless the text is one value. */
    static @Nullable Object read(String text) {
        JsonText reader = new JsonText(text);
        Object value = reader.value(0);
        reader.require(text.substring(reader.position).isBlank());
        return value;
    }

    static String write(@Nullable Object value) {
        if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .map(field -> write(field.getKey()) + ":" + write(field.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        if (value instanceof Collection<?> items) {
            return items.stream().map(JsonText::write).collect(Collectors.joining(",", "[", "]"));
        }
        return value instanceof String string ? quote(string) : String.valueOf(value);
    }

    private static String quote(String string) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < string.length(); i++) {
            char c = string.charAt(i);
            if (c < ' ') {
                quoted.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                quoted.append(c == '"' || c == '\\' ? "\\" : "").append(c);
            }
        }
        return quoted.append('"').toString();
    }

    private @Nullable Object value(int depth) {
        require(depth < MAX_DEPTH);
        if (skip('{')) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            while (!skip('}')) {
                require((fields.isEmpty() || skip(',')) && skip('"'));
                String name = string();
                require(skip(':'));
                fields.put(name, value(depth + 1));
            }
            return fields;
        }
        if (skip('[')) {
            List<@Nullable Object> items = new ArrayList<>();
            while (!skip(']')) {
                require(items.isEmpty() || skip(','));
                items.add(value(depth + 1));
            }
            return items;
        }
        return skip('"') ? string() : literal();
    }

    /** Reads what follows an opening quote. */
    private String string() {
        StringBuilder string = new StringBuilder();
        for (char c = next(); c != '"'; c = next()) {
            string.append(c == '\\' ? unescape(next()) : c);
        }
        return string.toString();
    }

    private char unescape(char kind) {
        if (kind == 'u') {
            return (char) HexFormat.fromHexDigits(new String(new char[] {next(), next(), next(), next()}));
        }
        require(ESCAPES.indexOf(kind) >= 0);
        return ESCAPED.charAt(ESCAPES.indexOf(kind));
    }

    private @Nullable Object literal() {
        int start = position;
        while (position < text.length() && ",]} \t\r\n".indexOf(text.charAt(position)) < 0) {
            position++;
        }
        String word = text.substring(start, position);
        return switch (word) {
            case "null" -> null;
            case "true", "false" -> Boolean.valueOf(word);
            default -> number(word);
        };
    }

    private static Number number(String word) {
        try {
            return Long.valueOf(word);
        } catch (NumberFormatException fraction) {
            return Double.valueOf(word);
        }
    }

    /** Skips white space, and then the character if it is the next one. */
    private boolean skip(char expected) {
        char c = next();
        while (c <= ' ') {
            c = next();
        }
        if (c != expected) {
            position--;
        }
        return c == expected;
    }

    private char next() {
        require(position < text.length());
        return text.charAt(position++);
    }

    private void require(boolean valid) {
        if (!valid) {
            throw new IllegalArgumentException("invalid JSON at character " + position);
        }
    }
}

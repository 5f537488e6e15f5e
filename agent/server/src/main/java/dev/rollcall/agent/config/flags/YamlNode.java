package dev.rollcall.agent.config.flags;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import dev.rollcall.agent.config.ConfigException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/** A YAML value with its position, so that error messages can name line and column. */
sealed interface YamlNode {
    /** The position, e.g. {@code line 3, column 5}. */
    String place();

    /** A string, number, boolean or null, as written. */
    record Scalar(String text, String place) implements YamlNode {}

    /** A list. */
    record Sequence(List<YamlNode> items, String place) implements YamlNode {}

    /** A mapping, in the order written. */
    record Mapping(Map<String, Entry> entries, String place) implements YamlNode {}

    /** One entry of a mapping, with the position of its key. */
    record Entry(String key, String place, YamlNode value) {}

    /** Bounds the recursion. */
    int MAX_DEPTH = 16;

    /**
     * Parses one document.
     *
     * @return its root; null if the document is empty
     * @throws ConfigException if the text is not valid YAML; the message begins with the position
     */
    static @Nullable YamlNode parse(String text) throws ConfigException {
        try (YAMLParser parser = new YAMLFactory().createParser(text)) {
            if (parser.nextToken() == null) {
                return null;
            }
            YamlNode root = read(parser, 0);
            if (parser.nextToken() != null) {
                throw new ConfigException(place(parser.currentTokenLocation()) + ": more than one YAML document");
            }
            return root;
        } catch (JsonProcessingException e) {
            throw new ConfigException(problem(e));
        } catch (IOException e) {
            throw new ConfigException("not YAML: " + e.getMessage());
        }
    }

    /**
     * Describes a syntax error. The exception's own location may be the start of the enclosing value, so the problem mark is
     * preferred.
     */
    private static String problem(JsonProcessingException e) {
        if (e.getCause() instanceof MarkedYAMLException marked && marked.getProblemMark() != null) {
            String context = marked.getContextMark() == null
                    ? ""
                    : ", in the value that starts at " + place(marked.getContextMark());
            return place(marked.getProblemMark()) + ": not YAML: " + marked.getProblem() + context;
        }
        String message =
                String.valueOf(e.getOriginalMessage()).lines().findFirst().orElse("");
        return place(e.getLocation()) + ": not YAML: " + message;
    }

    private static YamlNode read(YAMLParser parser, int depth) throws IOException, ConfigException {
        String place = place(parser.currentTokenLocation());
        if (depth > MAX_DEPTH) {
            throw new ConfigException(place + ": nested too deeply");
        }
        if (parser.isCurrentAlias()) {
            throw new ConfigException(place + ": aliases are not supported");
        }
        JsonToken token = parser.currentToken();
        if (token == JsonToken.START_OBJECT) {
            return mapping(parser, place, depth);
        }
        if (token == JsonToken.START_ARRAY) {
            List<YamlNode> items = new ArrayList<>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                items.add(read(parser, depth + 1));
            }
            return new Sequence(List.copyOf(items), place);
        }
        return new Scalar(token == JsonToken.VALUE_NULL ? "" : String.valueOf(parser.getText()), place);
    }

    private static Mapping mapping(YAMLParser parser, String place, int depth) throws IOException, ConfigException {
        Map<String, Entry> entries = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String key = String.valueOf(parser.currentName());
            String at = place(parser.currentTokenLocation());
            parser.nextToken();
            if (entries.put(key, new Entry(key, at, read(parser, depth + 1))) != null) {
                throw new ConfigException(at + ": '" + key + "' is given twice");
            }
        }
        return new Mapping(entries, place);
    }

    private static String place(Mark mark) {
        return "line " + (mark.getLine() + 1) + ", column " + (mark.getColumn() + 1);
    }

    private static String place(@Nullable JsonLocation location) {
        return location == null ? "" : "line " + location.getLineNr() + ", column " + location.getColumnNr();
    }
}

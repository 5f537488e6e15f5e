package dev.rollcall.registry.platform.settings;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.reader.ReaderException;

/** A YAML value with its position, so that error messages can name line and column. */
public sealed interface YamlNode {
    /** The position, e.g. {@code line 3, column 5}. */
    String place();

    /** {@code what} names the node in an error, here and below. */
    default String asTextOrEmpty(String what) throws ConfigException {
        if (this instanceof Scalar scalar) {
            return scalar.text();
        }
        throw new ConfigException(place() + ": " + what + " needs a plain value");
    }

    default List<YamlNode> asList(String what) throws ConfigException {
        if (this instanceof Sequence sequence) {
            return sequence.items();
        }
        throw new ConfigException(place() + ": " + what + " must be a list");
    }

    default Mapping asMapping(String what) throws ConfigException {
        if (this instanceof Mapping mapping) {
            return mapping;
        }
        boolean pasted = this instanceof Scalar scalar && scalar.text().contains(":\u00a0");
        throw new ConfigException(place() + ": " + what + " must be a mapping of keys to values"
                + (pasted ? "; it has a no-break space: replace it with a space" : ""));
    }

    /** A string, number, boolean or null, as written. */
    record Scalar(String text, String place) implements YamlNode {}

    /** A list. */
    record Sequence(List<YamlNode> items, String place) implements YamlNode {}

    /** A mapping, in the order written. */
    record Mapping(Map<String, Entry> entries, String place) implements YamlNode {}

    /**
     * One entry of a mapping, with the position of its key.
     *
     * @param isTemplate whether the entry may exist only for aliases: its value has an anchor, or its key begins with {@code x-}
     */
    record Entry(String key, String place, YamlNode value, boolean isTemplate) {
        public ConfigException unknown(List<String> known) {
            return new ConfigException(place + ": unknown key '" + key + "', known are " + String.join(", ", known));
        }

        /** Whether the key has no value. */
        public boolean isEmpty() {
            return value instanceof Scalar scalar && scalar.text().isBlank();
        }

        /** The items of a list, or the one value. */
        public List<String> texts() throws ConfigException {
            List<String> texts = new ArrayList<>();
            for (YamlNode item : value instanceof Sequence list ? list.items() : List.of(value)) {
                texts.add(item.asTextOrEmpty(key));
            }
            return texts;
        }
    }

    /**
     * Parses one document, and resolves its aliases. Empty documents are ignored.
     *
     * @param file is JSON if its name ends with {@code .json}, and otherwise YAML
     * @return its root; null if the document is empty
     * @throws ConfigException if the text is not valid; the message begins with the position
     */
    static @Nullable YamlNode parse(Path file, String text) throws ConfigException {
        return one(new Reader(false, Reader.MAX_VALUES).file(file, text));
    }

    /** Parses all documents of a file that a command reads. Unlike an agent, it has the memory for a large one. */
    static List<YamlNode> parseAll(Path file, String text) throws ConfigException {
        return new Reader(false, Reader.MAX_COMMAND_VALUES).file(file, text);
    }

    private static @Nullable YamlNode one(List<YamlNode> documents) throws ConfigException {
        if (documents.size() > 1) {
            throw new ConfigException(documents.get(1).place() + ": more than one document");
        }
        return documents.isEmpty() ? null : documents.get(0);
    }

    /** Parses the body of a request, within limits that an event loop can afford. */
    static Mapping parseBody(String text, boolean isYaml) throws ConfigException {
        if (isYaml && text.length() > Reader.MAX_BODY_YAML_KIB << 10) {
            throw new ConfigException("a body above " + Reader.MAX_BODY_YAML_KIB + " KiB has to be JSON");
        }
        Reader reader = new Reader(true, Reader.MAX_BODY_VALUES);
        YamlNode root = one(isYaml ? reader.yaml(text) : reader.json(text, "send Content-Type: application/yaml"));
        if (root == null) {
            throw new ConfigException("the body is empty: send at least {\"port\":8080}");
        }
        return root.asMapping("the body");
    }

    /** Converts an object that has no text. All its parts have the same place. */
    static Mapping of(JsonObject json, String place) {
        Map<String, Entry> entries = new LinkedHashMap<>();
        json.forEach(field ->
                entries.put(field.getKey(), new Entry(field.getKey(), place, ofValue(field.getValue(), place), false)));
        return new Mapping(entries, place);
    }

    private static YamlNode ofValue(@Nullable Object value, String place) {
        if (value instanceof JsonArray list) {
            return new Sequence(list.stream().map(item -> ofValue(item, place)).toList(), place);
        }
        return value instanceof JsonObject json ? of(json, place) : new Scalar(Objects.toString(value, ""), place);
    }

    /** Converts the nodes of SnakeYAML and the tokens of Jackson. */
    final class Reader {
        /** Bounds the recursion, also of an alias that refers to itself. */
        private static final int MAX_DEPTH = 16;
        /** Bounds the memory, which nested aliases would multiply. */
        private static final int MAX_VALUES = 200_000;

        private static final int MAX_COMMAND_VALUES = 4_000_000;
        private static final int MAX_BODY_VALUES = 8_000;

        /** SnakeYAML takes up to 200 times the size of a text. */
        private static final int MAX_BODY_YAML_KIB = 8;

        private static final JsonFactory JSON = new JsonFactory();

        /** Text that is copied from web pages has these, and they look like spaces. */
        private static final char NO_BREAK_SPACE = 0xa0;

        private final boolean ofRequest;
        private final int maxValues;
        private int values;

        private Reader(boolean ofRequest, int maxValues) {
            this.maxValues = maxValues;
            this.ofRequest = ofRequest;
        }

        /** YAML 1.1 refuses or changes some characters that the strings of JSON may have. */
        private List<YamlNode> file(Path file, String text) throws ConfigException {
            boolean isJson = file.toString().toLowerCase(Locale.ROOT).endsWith(".json");
            return isJson ? json(text, "let its name end with .yaml") : yaml(text);
        }

        private List<YamlNode> json(String text, String adviceForYaml) throws ConfigException {
            try (JsonParser parser = JSON.createParser(text)) {
                List<YamlNode> documents = new ArrayList<>();
                while (parser.nextToken() != null) {
                    documents.add(json(parser, 0));
                }
                return documents;
            } catch (IOException e) {
                // The message of the parser would quote the text, which can have secrets.
                JsonLocation at = e instanceof JsonProcessingException known ? known.getLocation() : null;
                throw new ConfigException((at == null ? "" : place(at) + ": ")
                        + "not JSON: check the quotes, commas and brackets; if it is YAML, " + adviceForYaml);
            }
        }

        private YamlNode json(JsonParser parser, int depth) throws IOException, ConfigException {
            String place = place(parser.currentTokenLocation());
            count(place, depth);
            if (parser.isExpectedStartArrayToken()) {
                List<YamlNode> items = new ArrayList<>();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    items.add(json(parser, depth + 1));
                }
                return new Sequence(items, place);
            }
            if (!parser.isExpectedStartObjectToken()) {
                return new Scalar(parser.hasToken(JsonToken.VALUE_NULL) ? "" : whole(parser.getText(), place), place);
            }
            Map<String, Entry> entries = new LinkedHashMap<>();
            for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
                String at = place(parser.currentTokenLocation());
                parser.nextToken();
                add(entries, new Entry(key, at, json(parser, depth + 1), key.startsWith("x-")));
            }
            return new Mapping(entries, place);
        }

        private List<YamlNode> yaml(String text) throws ConfigException {
            LoaderOptions options = new LoaderOptions();
            options.setMaxAliasesForCollections(maxValues);
            options.setCodePointLimit(Integer.MAX_VALUE);
            List<YamlNode> roots = new ArrayList<>();
            try {
                for (Node document : new Yaml(options).composeAll(new StringReader(text))) {
                    if (!document.getTag().equals(Tag.NULL)) {
                        roots.add(read(document, 0));
                    }
                }
            } catch (MarkedYAMLException e) {
                String context =
                        e.getContextMark() == null ? "" : ", in the value that starts at " + place(e.getContextMark());
                int space = text.indexOf(NO_BREAK_SPACE);
                String hint = space < 0
                        ? ""
                        : "; line " + line(text, space) + " has a no-break space: replace it with a space";
                throw new ConfigException(place(e.getProblemMark()) + ": not YAML: " + e.getProblem() + context + hint);
            } catch (ReaderException e) {
                long line = line(text, text.indexOf(e.getCodePoint()));
                throw new ConfigException(
                        "line %d: not YAML: the character U+%04X is not allowed".formatted(line, e.getCodePoint()));
            } catch (YAMLException e) {
                throw new ConfigException("not YAML: " + e.getMessage());
            }
            return roots;
        }

        private void count(String place, int depth) throws ConfigException {
            if (depth > MAX_DEPTH) {
                throw new ConfigException(place + ": nested too deeply");
            }
            if (++values > maxValues) {
                throw new ConfigException(
                        place + ": too many values: at most " + maxValues + ", with those that aliases repeat");
            }
        }

        private String whole(String text, String place) throws ConfigException {
            if (ofRequest && !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
                throw new ConfigException(place + ": a text contains half of a surrogate pair");
            }
            return text;
        }

        private void add(Map<String, Entry> entries, Entry entry) throws ConfigException {
            if (entries.put(whole(entry.key(), entry.place()), entry) != null) {
                throw new ConfigException(entry.place() + ": '" + entry.key() + "' is given twice");
            }
        }

        private YamlNode read(Node node, int depth) throws ConfigException {
            String place = place(node.getStartMark());
            count(place, depth);
            if (ofRequest && node.getAnchor() != null) {
                throw wrong(node, "anchors and aliases are only for files: repeat the value");
            }
            if (node instanceof MappingNode mapping) {
                return mapping(mapping, depth);
            }
            if (node instanceof SequenceNode sequence) {
                List<YamlNode> items = new ArrayList<>();
                for (Node item : sequence.getValue()) {
                    items.add(read(item, depth + 1));
                }
                return new Sequence(List.copyOf(items), place);
            }
            return new Scalar(
                    node.getTag().equals(Tag.NULL) ? "" : whole(((ScalarNode) node).getValue(), place), place);
        }

        private Mapping mapping(MappingNode node, int depth) throws ConfigException {
            Map<String, Entry> entries = new LinkedHashMap<>();
            List<YamlNode> merged = new ArrayList<>();
            for (NodeTuple tuple : node.getValue()) {
                if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
                    throw wrong(tuple.getKeyNode(), "a key must be plain text");
                }
                String name = key.getValue();
                YamlNode value = read(tuple.getValueNode(), depth + 1);
                boolean template = tuple.getValueNode().getAnchor() != null || name.startsWith("x-");
                if (key.getTag().equals(Tag.MERGE)) {
                    merged.addAll(value instanceof Sequence several ? several.items() : List.of(value));
                } else {
                    add(entries, new Entry(name, place(key.getStartMark()), value, template));
                }
            }
            for (YamlNode defaults : merged) {
                if (!(defaults instanceof Mapping mapping)) {
                    throw new ConfigException(defaults.place() + ": '<<' needs a mapping, or a list of mappings");
                }
                mapping.entries().forEach(entries::putIfAbsent);
            }
            return new Mapping(entries, place(node.getStartMark()));
        }

        private static long line(String text, int index) {
            return text.substring(0, index + 1).lines().count();
        }

        private static ConfigException wrong(Node node, String what) {
            return new ConfigException(place(node.getStartMark()) + ": " + what);
        }

        private static String place(JsonLocation at) {
            return "line " + at.getLineNr() + ", column " + at.getColumnNr();
        }

        private static String place(Mark mark) {
            return "line " + (mark.getLine() + 1) + ", column " + (mark.getColumn() + 1);
        }
    }
}

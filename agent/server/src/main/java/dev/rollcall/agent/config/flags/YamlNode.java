package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.ConfigException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
sealed interface YamlNode {
    /** The position, e.g. {@code line 3, column 5}. */
    String place();

    /** The text of this scalar, which must not be blank. {@code what} names the node in an error, here and below. */
    default String asText(String what) throws ConfigException {
        if (this instanceof Scalar scalar && !scalar.text().isBlank()) {
            return scalar.text();
        }
        throw new ConfigException(place() + ": " + what + " needs a value");
    }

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
        throw new ConfigException(place() + ": " + what + " must be a mapping of keys to values");
    }

    /** A string, number, boolean or null, as written. */
    record Scalar(String text, String place) implements YamlNode {}

    /** A list. */
    record Sequence(List<YamlNode> items, String place) implements YamlNode {}

    /** A mapping, in the order written. */
    record Mapping(Map<String, Entry> entries, String place) implements YamlNode {
        /** The parsed value of a key, or the default if the key is missing. */
        <T> T value(String key, T defaultValue, Values.Reader<T> reader) throws ConfigException {
            Entry entry = entries.get(key);
            return entry == null ? defaultValue : entry.read(reader);
        }
    }

    /**
     * One entry of a mapping, with the position of its key.
     *
     * @param isTemplate whether the entry may exist only for aliases: its value has an anchor, or its key begins with {@code x-}
     */
    record Entry(String key, String place, YamlNode value, boolean isTemplate) {
        /** Whether the key has no value. */
        boolean isEmpty() {
            return value instanceof Scalar scalar && scalar.text().isBlank();
        }

        String text() throws ConfigException {
            return value.asText(key);
        }

        /** The items of a list, or the one value. */
        List<String> texts() throws ConfigException {
            List<String> texts = new ArrayList<>();
            for (YamlNode item : value instanceof Sequence list ? list.items() : List.of(value)) {
                texts.add(item.asTextOrEmpty(key));
            }
            return texts;
        }

        <T> T read(Values.Reader<T> reader) throws ConfigException {
            String text = text();
            try {
                return reader.read(text);
            } catch (ConfigException e) {
                throw new ConfigException(value.place() + ": " + key + ": " + e.line());
            }
        }
    }

    /**
     * Parses one document of YAML or JSON, and resolves its aliases. Empty documents are ignored.
     *
     * @return its root; null if the document is empty
     * @throws ConfigException if the text is not valid; the message begins with the position
     */
    static @Nullable YamlNode parse(String text) throws ConfigException {
        try {
            return new Reader().document(text);
        } catch (ConfigException e) {
            if (!text.stripLeading().startsWith("{")) {
                throw e;
            }
            return new Reader().document(Reader.fromJson(text));
        }
    }

    /** Converts the nodes of SnakeYAML. */
    final class Reader {
        /** Bounds the recursion, also of an alias that refers to itself. */
        private static final int MAX_DEPTH = 16;
        /** Bounds the memory, which nested aliases would multiply. */
        private static final int MAX_VALUES = 200_000;

        private static final Pattern ESCAPE_OR_TAB = Pattern.compile("\\\\.|\t");

        /** Text that is copied from web pages has these, and they look like spaces. */
        private static final char NO_BREAK_SPACE = 0xa0;

        private int values;

        private Reader() {}

        /** Replaces what JSON allows and YAML 1.1 does not: tabs between values, and escaped slashes. */
        private static String fromJson(String json) {
            return ESCAPE_OR_TAB.matcher(json).replaceAll(found -> switch (found.group()) {
                case "\t" -> " ";
                case "\\/" -> "/";
                default -> Matcher.quoteReplacement(found.group());
            });
        }

        private @Nullable YamlNode document(String text) throws ConfigException {
            LoaderOptions options = new LoaderOptions();
            options.setMaxAliasesForCollections(MAX_VALUES);
            YamlNode root = null;
            try {
                for (Node document : new Yaml(options).composeAll(new StringReader(text))) {
                    if (document.getTag().equals(Tag.NULL)) {
                        continue;
                    }
                    if (root != null) {
                        throw wrong(document, "more than one YAML document");
                    }
                    root = read(document, 0);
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
            return root;
        }

        private YamlNode read(Node node, int depth) throws ConfigException {
            if (depth > MAX_DEPTH) {
                throw wrong(node, "nested too deeply");
            }
            if (++values > MAX_VALUES) {
                throw wrong(node, "too many values: at most " + MAX_VALUES + ", with those that aliases repeat");
            }
            if (node instanceof MappingNode mapping) {
                return mapping(mapping, depth);
            }
            if (node instanceof SequenceNode sequence) {
                List<YamlNode> items = new ArrayList<>();
                for (Node item : sequence.getValue()) {
                    items.add(read(item, depth + 1));
                }
                return new Sequence(List.copyOf(items), place(node.getStartMark()));
            }
            return new Scalar(
                    node.getTag().equals(Tag.NULL) ? "" : ((ScalarNode) node).getValue(), place(node.getStartMark()));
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
                } else if (entries.put(name, new Entry(name, place(key.getStartMark()), value, template)) != null) {
                    throw wrong(key, "'" + name + "' is given twice");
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

        private static String place(Mark mark) {
            return "line " + (mark.getLine() + 1) + ", column " + (mark.getColumn() + 1);
        }
    }
}

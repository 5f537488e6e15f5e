package dev.rollcall.agent.discovery.definition;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.YamlNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Has Jackson bind what users write, in files and in requests, to records. The component {@code wanAddress} has that key and {@code
 * wan-address}. It is null if its key is missing or has no value. Errors name line and column.
 */
final class Forms {
    private static final PropertyNamingStrategies.KebabCaseStrategy NAMES =
            new PropertyNamingStrategies.KebabCaseStrategy();
    private static final JsonMapper MAPPER = JsonMapper.builder()
            .propertyNamingStrategy(NAMES)
            .addModule(Scalars.defaults())
            .build();

    /** The fields of each record, by their keys. */
    private static final ClassValue<Map<String, Field>> FIELDS = new ClassValue<>() {
        @Override
        protected Map<String, Field> computeValue(Class<?> type) {
            Map<String, Field> fields = new LinkedHashMap<>();
            for (RecordComponent one : type.getRecordComponents()) {
                fields.put(
                        NAMES.translate(one.getName()),
                        new Field(
                                MAPPER.constructType(one.getGenericType()), one.isAnnotationPresent(NeedsValue.class)));
            }
            return fields;
        }
    };

    /** Marks a key that is an error without a value, because the default would mean something else than the user expects. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    @interface NeedsValue {}

    private record Field(JavaType type, boolean needsValue) {}

    private Forms() {}

    /** @param meaning may throw an {@link FormException} or an {@link InvalidServiceException} */
    static <E extends Record, T> T read(YamlNode.Mapping given, Class<E> type, Function<E, T> meaning)
            throws ConfigException {
        YamlNode root = withKnownKeys(given, MAPPER.constructType(type));
        try (TokenBuffer tokens = new TokenBuffer(MAPPER, false)) {
            write(root, tokens);
            E entry = MAPPER.readValue(tokens.asParser(), type);
            return FormException.within(() -> meaning.apply(entry));
        } catch (FormException e) {
            throw new ConfigException(placeOf(root, e.path()) + ": " + e.getMessage());
        } catch (JsonMappingException e) {
            List<String> path = e.getPath().stream()
                    .map(step -> Objects.toString(step.getFieldName(), Integer.toString(step.getIndex())))
                    .toList();
            throw new ConfigException(placeOf(root, path) + ": " + problemOf(e));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Gives the keys of records one spelling. Those of maps belong to the user. */
    private static YamlNode withKnownKeys(YamlNode node, JavaType type) throws ConfigException {
        if (node instanceof YamlNode.Sequence list && type.isCollectionLikeType()) {
            List<YamlNode> items = new ArrayList<>();
            for (YamlNode item : list.items()) {
                items.add(withKnownKeys(item, type.getContentType()));
            }
            return new YamlNode.Sequence(items, list.place());
        }
        if (!(node instanceof YamlNode.Mapping mapping) || !type.isRecordType()) {
            return node;
        }
        Map<String, Field> fields = FIELDS.get(type.getRawClass());
        Map<String, YamlNode.Entry> entries = new LinkedHashMap<>();
        for (YamlNode.Entry entry : mapping.entries().values()) {
            String key = fields.containsKey(entry.key()) || !isCamelCase(entry.key())
                    ? entry.key()
                    : NAMES.translate(entry.key());
            Field field = fields.get(key);
            if (field == null) {
                throw entry.unknown(List.copyOf(fields.keySet()));
            }
            if (entry.isEmpty() && field.needsValue()) {
                throw new ConfigException(entry.value().place() + ": " + key + " needs a value");
            }
            var known = new YamlNode.Entry(key, entry.place(), withKnownKeys(entry.value(), field.type()), false);
            if (!entry.isEmpty() && entries.put(key, known) != null) {
                throw new ConfigException(entry.place() + ": '" + key + "' is given twice");
            }
        }
        return new YamlNode.Mapping(entries, mapping.place());
    }

    /** A key such as {@code Name} belongs to Consul's format, whose other keys mean something else. */
    private static boolean isCamelCase(String key) {
        return key.matches(".*[a-z][A-Z].*");
    }

    private static void write(YamlNode node, JsonGenerator out) throws IOException {
        if (node instanceof YamlNode.Scalar scalar) {
            out.writeString(scalar.text());
        } else if (node instanceof YamlNode.Sequence list) {
            out.writeStartArray();
            for (YamlNode item : list.items()) {
                write(item, out);
            }
            out.writeEndArray();
        } else if (node instanceof YamlNode.Mapping mapping) {
            out.writeStartObject();
            for (YamlNode.Entry entry : mapping.entries().values()) {
                out.writeFieldName(entry.key());
                write(entry.value(), out);
            }
            out.writeEndObject();
        }
    }

    private static String placeOf(YamlNode root, List<String> path) {
        YamlNode node = root;
        for (String step : path) {
            node = Objects.requireNonNullElse(child(node, step), node);
        }
        return node.place();
    }

    private static @Nullable YamlNode child(YamlNode node, String step) {
        if (node instanceof YamlNode.Sequence list) {
            return list.items().get(Integer.parseInt(step));
        }
        YamlNode.Entry entry =
                node instanceof YamlNode.Mapping mapping ? mapping.entries().get(step) : null;
        return entry == null ? null : entry.value();
    }

    /** Jackson's own messages name classes, and quote values that can be secrets. */
    private static String problemOf(JsonMappingException e) {
        String name = "the value";
        for (JsonMappingException.Reference step : e.getPath()) {
            name = step.getFieldName() == null ? "an item of " + name : step.getFieldName();
        }
        if (e.getCause() instanceof ConfigException || e.getCause() instanceof InvalidServiceException) {
            return name + ": " + e.getCause().getMessage();
        }
        Class<?> wanted = e instanceof MismatchedInputException mismatch && mismatch.getTargetType() != null
                ? mismatch.getTargetType()
                : String.class;
        if (Collection.class.isAssignableFrom(wanted)) {
            return name + " must be a list";
        }
        if (wanted.isRecord() || Map.class.isAssignableFrom(wanted)) {
            return name + " must be a mapping of keys to values";
        }
        return name + (e.getPath().size() > 1 ? " needs a plain value" : " needs a value");
    }
}

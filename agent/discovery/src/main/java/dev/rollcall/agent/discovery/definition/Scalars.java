package dev.rollcall.agent.discovery.definition;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Lets Jackson read a value as a flag would have it. Each is a text as it was written, so that YAML cannot turn 1.10 into 1.1. */
final class Scalars {
    private Scalars() {}

    /** Returns the readers of the fields that name none. */
    static SimpleModule defaults() {
        return new SimpleModule()
                .addDeserializer(Boolean.class, new Text<>(Values::bool))
                .addDeserializer(Duration.class, new Text<>(Values::duration))
                .addDeserializer(
                        Status.class,
                        new Text<>(
                                text -> Status.parse(Values.word(text, "starting", "passing", "warning", "critical"))));
    }

    static class Text<T> extends JsonDeserializer<T> {
        private final Values.Reader<T> reader;

        Text(Values.Reader<T> reader) {
            this.reader = reader;
        }

        @Override
        public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            try {
                return reader.read(context.readValue(parser, String.class));
            } catch (ConfigException e) {
                throw JsonMappingException.from(parser, e.line(), e);
            }
        }
    }

    /** A port or a weight. */
    static final class UpTo65535 extends Text<Integer> {
        static final Values.Reader<Integer> READER = text -> (int) Values.number(text, 1, 65_535);

        UpTo65535() {
            super(READER);
        }
    }

    /** A number of results in a row. */
    static final class UpTo100 extends Text<Integer> {
        UpTo100() {
            super(text -> (int) Values.number(text, 1, 100));
        }
    }

    /** Whole seconds, which need no unit. */
    static final class Seconds extends Text<Duration> {
        Seconds() {
            super(text -> Duration.ofSeconds(Values.seconds(text)));
        }
    }

    /** A list of words, or one line that is split as by a shell. */
    static final class Words extends JsonDeserializer<List<String>> {
        @Override
        public List<String> deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            if (parser.isExpectedStartArrayToken()) {
                return context.readValue(
                        parser, context.getTypeFactory().constructCollectionType(List.class, String.class));
            }
            return CheckConfig.command(context.readValue(parser, String.class)).args();
        }
    }
}

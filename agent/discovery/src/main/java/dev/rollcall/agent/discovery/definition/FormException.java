package dev.rollcall.agent.discovery.definition;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A fault in a record, with the keys and indexes that lead to it. {@link Forms} turns those into line and column. */
final class FormException extends RuntimeException {
    private final transient List<String> path;

    FormException(String message, String... path) {
        super(message, null, false, false);
        this.path = List.of(path);
    }

    List<String> path() {
        return path;
    }

    /** Reads a part of a record, whose faults are below this path. */
    static <T> T within(Supplier<T> part, String... path) {
        try {
            return part.get();
        } catch (InvalidServiceException e) {
            throw new FormException(String.valueOf(e.getMessage()), path);
        } catch (FormException e) {
            String[] whole = Stream.concat(Stream.of(path), e.path.stream()).toArray(String[]::new);
            throw new FormException(String.valueOf(e.getMessage()), whole);
        }
    }

    /** Reads the text of a key whose meaning depends on other keys. */
    static <T> T value(String key, String text, Values.Reader<T> reader) {
        try {
            return reader.read(text);
        } catch (ConfigException e) {
            throw new FormException(key + ": " + e.line(), key);
        }
    }
}

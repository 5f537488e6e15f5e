package dev.rollcall.agent.discovery.catalog.filter;

import dev.rollcall.registry.model.ServiceInstance;

/**
 * Parses a condition on instances, such as {@code zone == "eu-1" and tags contains "blue"}. The syntax is that of Consul
 * filters; the fields are those of the instance JSON.
 */
public final class Filter {
    /** Maximum length in characters. */
    public static final int MAX_LENGTH = 2_000;
    /** Maximum nesting depth of parentheses and {@code not}. */
    public static final int MAX_DEPTH = 100;
    /** Maximum number of comparisons. */
    public static final int MAX_TESTS = 100;

    private Filter() {}

    /**
     * Parses a filter.
     *
     * @throws FilterException if it is malformed, names an unknown field, or exceeds a limit
     */
    public static Expression<ServiceInstance> parse(String text) {
        return parse(text, new InstanceFields());
    }

    /**
     * Parses a filter on another type of record.
     *
     * @throws FilterException see {@link #parse(String)}
     */
    public static <S, T> Expression<T> parse(String text, FilterFields<S, T> fields) {
        if (text.length() > MAX_LENGTH) {
            throw new FilterException(MAX_LENGTH + 1, "longer than " + MAX_LENGTH + " characters");
        }
        try {
            return Parser.parse(new Lexer(text).split(), fields);
        } catch (FilterException wrong) {
            throw wrong.in(text);
        }
    }
}

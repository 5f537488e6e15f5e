package dev.rollcall.agent.catalog.filter;

import dev.rollcall.registry.model.Instance;

/**
 * A condition on instances, such as {@code zone == "eu-1" and tags contains "blue"}. The syntax is that of Consul
 * filters; the fields are those of the instance JSON. Immutable.
 */
public final class Filter {
    /** Maximum length in characters. */
    public static final int MAX_LENGTH = 2_000;
    /** Maximum nesting depth of parentheses and {@code not}. */
    public static final int MAX_DEPTH = 100;
    /** Maximum number of comparisons. */
    public static final int MAX_TESTS = 100;

    private final Expression expression;

    private Filter(Expression expression) {
        this.expression = expression;
    }

    /**
     * Parses a filter.
     *
     * @throws FilterException if it is malformed, names an unknown field, or exceeds a limit
     */
    public static Filter parse(String text) {
        return new Filter(parse(text, new InstanceFields()));
    }

    /**
     * Parses a filter on another type of record.
     *
     * @throws FilterException see {@link #parse(String)}
     */
    public static <S, E> E parse(String text, FilterFields<S, E> fields) {
        if (text.length() > MAX_LENGTH) {
            throw new FilterException(MAX_LENGTH + 1, "longer than " + MAX_LENGTH + " characters");
        }
        try {
            return Parser.parse(Lexer.split(text), fields);
        } catch (FilterException wrong) {
            throw wrong.in(text);
        }
    }

    /**
     * Whether an instance matches. The time is linear in the size of its record.
     *
     * @param checkpoint called repeatedly during evaluation; it may throw to abort
     */
    public boolean matches(Instance instance, Runnable checkpoint) {
        return expression.test(instance, checkpoint);
    }

    /** Returns the syntax tree. */
    public Expression expression() {
        return expression;
    }
}

package dev.rollcall.agent.discovery.catalog.filter;

import com.google.re2j.Pattern;
import java.util.List;

/**
 * Fields and tests of one type of record. The parser calls it for each part of a filter.
 *
 * @param <S> a selector: a field, or a part of it
 * @param <T> a record
 */
public interface FilterFields<S, T> {
    /** Operators without their negated forms. */
    enum Operator {
        EQUAL,
        CONTAINS,
        MATCHES,
        IS_EMPTY
    }

    /** Type of a field, which determines the valid operators. */
    enum Kind {
        TEXT,
        NUMBER,
        BOOLEAN,
        LIST,
        /** A map from keys to texts; {@code Meta.version} selects one. */
        MAP,
        /** A map from keys to objects. */
        OBJECTS;

        public boolean allows(Operator operator) {
            return switch (operator) {
                case EQUAL -> this == TEXT || this == NUMBER || this == BOOLEAN;
                case MATCHES -> this == TEXT;
                case CONTAINS, IS_EMPTY -> this != NUMBER && this != BOOLEAN;
            };
        }
    }

    /**
     * Returns the selector for a path such as {@code meta.version}.
     *
     * @throws FilterException with this position if there is no such field
     */
    S selector(List<String> path, int position);

    /** Returns the names of all fields, for error messages. */
    String names();

    /** @throws FilterException with this position if the operator does not apply to the type of the selected value */
    void require(S selector, Operator operator, int position);

    /** @param position position of the value, for error messages */
    Expression<T> equal(S selector, String value, int position);

    Expression<T> contains(S selector, String value);

    Expression<T> matches(S selector, Pattern pattern);

    Expression<T> empty(S selector);

    /** Returns the test for a negated operator, such as {@code !=} or {@code not in}. */
    default Expression<T> negated(Expression<T> test) {
        return test.negate();
    }
}

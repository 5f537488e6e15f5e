package dev.rollcall.agent.discovery.catalog.filter;

import java.util.Locale;

/**
 * Token of a filter.
 *
 * @param text content of the token; for a string, without quotes
 * @param position position of the first character, counted from 1
 */
record Token(Kind kind, String text, int position) {
    enum Kind {
        /** A field, a keyword or an unquoted value. */
        WORD,
        NUMBER,
        STRING,
        /** An operator or punctuation. */
        SYMBOL,
        END
    }

    boolean isSymbol(String symbol) {
        return kind == Kind.SYMBOL && text.equals(symbol);
    }

    boolean isWord(String word) {
        return kind == Kind.WORD && text.equals(word);
    }

    /** Describes the token for error messages. */
    String found() {
        return switch (kind) {
            case END -> "the end";
            case SYMBOL, WORD -> "'" + text + "'";
            case NUMBER, STRING -> "the " + kind.name().toLowerCase(Locale.ROOT) + " '" + text + "'";
        };
    }
}

package dev.rollcall.registry.model;

/** Measures JSON without parsing or encoding it. As objects, short values take thirty times the memory of their text. */
public final class JsonSize {
    private static final int MAX_VALUES = 20_000;
    private static final int MAX_DEPTH = 64;

    private JsonSize() {}

    /**
     * Checks that a JSON text can be parsed with little memory. Does not check its syntax.
     *
     * @param what name of the text in the error message
     * @throws InvalidServiceException if it has too many values or levels
     */
    public static void require(String what, String json) {
        if (json.length() <= MAX_VALUES && count('{', json) + count('[', json) <= MAX_DEPTH) {
            return;
        }
        int values = 0;
        int depth = 0;
        boolean quoted = false;
        boolean comments = false;
        boolean escaped = false;
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (quoted) {
                quoted = escaped || c != '"';
                escaped = !escaped && c == '\\';
                continue;
            }
            switch (c) {
                case '"' -> quoted = !comments;
                case ',' -> values++;
                case '{', '[' -> {
                    values++;
                    depth++;
                }
                case '}', ']' -> depth -= comments ? 0 : 1;
                // The parser accepts comments, in which a quote would hide the rest from this count.
                case '/' -> comments = true;
                default -> {}
            }
            if (values > MAX_VALUES || depth > MAX_DEPTH) {
                throw new InvalidServiceException(what + " has more than "
                        + (depth > MAX_DEPTH ? MAX_DEPTH + " levels" : MAX_VALUES + " values"));
            }
        }
    }

    private static int count(char wanted, String text) {
        int count = 0;
        for (int at = text.indexOf(wanted); at >= 0; at = text.indexOf(wanted, at + 1)) {
            count++;
        }
        return count;
    }

    /** Returns an upper bound of the bytes of a text, in a JSON string and in the heap. */
    static long of(String text) {
        long bytes = 0;
        boolean wide = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            wide |= c > 0xff;
            if (c < ' ') {
                bytes += 6;
            } else if (c < 0x80) {
                bytes += c == '"' || c == '\\' ? 2 : 1;
            } else {
                bytes += c < 0x800 ? 2 : 3;
            }
        }
        return wide ? Math.max(bytes, 2L * text.length()) : bytes;
    }
}

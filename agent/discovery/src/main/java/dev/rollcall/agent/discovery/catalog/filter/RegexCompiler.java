package dev.rollcall.agent.discovery.catalog.filter;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;

/**
 * Compiles the regular expressions of one filter with a limit on their total size. RE2/J matches in linear time, but
 * the time per character grows with the program size, and nested repetitions multiply it:
 * <code>((a{1000}){1000}){1000}</code> would exhaust the memory. The size is therefore estimated before compilation.
 */
final class RegexCompiler {
    /** Maximum number of instructions of all programs of a filter. */
    static final int MAX_PROGRAM = 1_000;

    private static final java.util.regex.Pattern COUNTS =
            java.util.regex.Pattern.compile("\\{(\\d{1,9})(,(\\d{1,9})?)?\\}");

    /** Inline flags, which are neither a group nor an operand. */
    private static final java.util.regex.Pattern FLAGS = java.util.regex.Pattern.compile("\\(\\?[a-zA-Z-]*\\)");

    private long used;

    /** @param position position of the expression in the filter, for error messages */
    Pattern compile(String regex, int position) {
        try {
            used += Math.min(estimate(regex), MAX_PROGRAM + 1);
            if (used > MAX_PROGRAM) {
                throw new FilterException(
                        position,
                        "the regular expressions are too large: use fewer or smaller ones, and lower repetition counts");
            }
            return Pattern.compile(regex);
        } catch (PatternSyntaxException wrong) {
            throw new FilterException(position, "invalid regular expression: " + wrong.getMessage());
        }
    }

    /**
     * Estimates the number of instructions of an expression; the actual number is at most twice as high. The result for
     * a malformed expression is arbitrary, because its compilation fails anyway.
     */
    static long estimate(String regex) {
        Deque<Long> outer = new ArrayDeque<>();
        long sum = 0;
        // Size of the operand of a following repetition.
        long last = 0;
        Matcher counts = COUNTS.matcher(regex);
        Matcher flags = FLAGS.matcher(regex);
        int at = 0;
        while (at < regex.length()) {
            char next = regex.charAt(at);
            if (flags.region(at, regex.length()).lookingAt()) {
                at = flags.end();
            } else if (next == '(') {
                outer.push(sum);
                sum = 2;
                last = 0;
                at++;
            } else if (next == ')') {
                last = sum;
                sum = saturated(last + (outer.isEmpty() ? 0 : outer.pop()));
                at++;
            } else if (next == '{' && counts.region(at, regex.length()).lookingAt()) {
                String most = counts.group(3) == null ? counts.group(1) : counts.group(3);
                long repeated = saturated(last * Math.max(1, Long.parseLong(most)));
                sum = saturated(sum - last + repeated);
                last = repeated;
                at = counts.end();
            } else if (next == '*' || next == '+' || next == '?') {
                last++;
                sum++;
                at++;
            } else if (regex.startsWith("\\Q", at)) {
                int end = regex.indexOf("\\E", at + 2);
                int quoted = (end < 0 ? regex.length() : end) - at - 2;
                last = quoted == 0 ? last : 1;
                sum += quoted;
                at = end < 0 ? regex.length() : end + 2;
            } else {
                last = 1;
                sum++;
                at = endOfAtom(regex, at);
            }
        }
        while (!outer.isEmpty()) {
            sum = saturated(sum + outer.pop());
        }
        return sum;
    }

    /** Limits the size, so that a product with a count of at most 9 digits fits into a long. */
    private static long saturated(long size) {
        return Math.min(size, 1_000_000_000);
    }

    private static int endOfAtom(String regex, int start) {
        char first = regex.charAt(start);
        int end = start + 1;
        if (first == '\\' && end < regex.length()) {
            boolean named = "xpP".indexOf(regex.charAt(end)) >= 0 && regex.startsWith("{", end + 1);
            int brace = named ? regex.indexOf('}', end) : -1;
            return brace < 0 ? end + 1 : brace + 1;
        }
        return first == '[' ? endOfClass(regex, end) : end;
    }

    /** @param start index after the opening bracket */
    private static int endOfClass(String regex, int start) {
        int at = start + (regex.startsWith("^", start) ? 1 : 0);
        // A closing bracket in the first position belongs to the class, as in []a] and [^]a].
        at += regex.startsWith("]", at) ? 1 : 0;
        while (at < regex.length() && regex.charAt(at) != ']') {
            if (regex.startsWith("-[", at)) {
                // The bracket could end a range or begin a named class, which changes where this class ends.
                throw new PatternSyntaxException("use \\[ for a bracket after '-'", regex);
            }
            int name = regex.startsWith("[:", at) ? regex.indexOf(":]", at + 2) : -1;
            at = name >= 0 ? name + 2 : at + (regex.charAt(at) == '\\' ? 2 : 1);
        }
        return Math.min(at + 1, regex.length());
    }
}

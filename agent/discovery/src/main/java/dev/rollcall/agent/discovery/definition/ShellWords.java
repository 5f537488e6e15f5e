package dev.rollcall.agent.discovery.definition;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The words of a command, split at spaces with the quotes and backslashes of a POSIX shell. Nothing is expanded.
 *
 * @param words program and arguments
 * @param complete whether all quotes are closed
 * @param needsShell whether the command has a pipe, a redirection or a variable, which only a shell would follow
 */
public record ShellWords(List<String> words, boolean complete, boolean needsShell) {
    private static final char NO_QUOTE = ' ';
    private static final Pattern OPERATOR = Pattern.compile("[|;<>&]|[0-9]>");
    private static final Pattern EXPANSION = Pattern.compile("\\$[\\w{(]|`");

    /** Splits a command. */
    public static ShellWords of(String line) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        boolean inWord = false;
        boolean needsShell = false;
        char quote = NO_QUOTE;
        int next = 0;
        while (next < line.length()) {
            int at = next++;
            char c = line.charAt(at);
            if (quote == NO_QUOTE && Character.isWhitespace(c)) {
                if (inWord) {
                    words.add(word.toString());
                }
                word.setLength(0);
                inWord = false;
                continue;
            }
            needsShell |= (!inWord && startsAt(OPERATOR, line, at)) || (quote != '\'' && startsAt(EXPANSION, line, at));
            if (c == '\\' && next < line.length() && isEscaped(line.charAt(next), quote)) {
                c = line.charAt(next++);
                if (c == '\n') {
                    continue;
                }
                word.append(c);
            } else if (quote == NO_QUOTE ? c == '\'' || c == '"' : c == quote) {
                quote = quote == NO_QUOTE ? c : NO_QUOTE;
            } else {
                word.append(c);
            }
            inWord = true;
        }
        if (inWord) {
            words.add(word.toString());
        }
        return new ShellWords(List.copyOf(words), quote == NO_QUOTE, needsShell);
    }

    private static boolean isEscaped(char afterBackslash, char quote) {
        return quote == NO_QUOTE || (quote == '"' && "$`\"\\\n".indexOf(afterBackslash) >= 0);
    }

    private static boolean startsAt(Pattern pattern, String line, int at) {
        return pattern.matcher(line).region(at, line.length()).lookingAt();
    }
}

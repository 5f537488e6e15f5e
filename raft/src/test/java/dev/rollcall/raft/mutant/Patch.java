package dev.rollcall.raft.mutant;

import java.util.ArrayList;
import java.util.List;

/**
 * Patch for one file, parsed from a unified diff. The old lines of each hunk must occur exactly once in the file; line
 * numbers are ignored.
 *
 * @param path path of the file, relative to the repository
 * @param hunks hunks in order
 */
public record Patch(String path, List<Hunk> hunks) {

    /** Old lines with their context, and the lines that replace them. */
    record Hunk(List<String> before, List<String> after) {}

    /** The patch does not match the source file. */
    public static final class DoesNotApply extends Exception {
        DoesNotApply(String message) {
            super(message);
        }
    }

    /** Parses the patches in a diff. Lines before the first one are ignored. */
    static List<Patch> parse(List<String> diff) {
        List<Patch> patches = new ArrayList<>();
        int at = 0;
        while (at < diff.size()) {
            if (!diff.get(at).startsWith("--- ")) {
                at++;
                continue;
            }
            String path = diff.get(at + 1).replaceFirst("^\\+\\+\\+ b/", "");
            at += 2;
            List<Hunk> hunks = new ArrayList<>();
            while (at < diff.size() && diff.get(at).startsWith("@@")) {
                int end = at + 1;
                while (end < diff.size() && isHunkLine(diff.get(end))) {
                    end++;
                }
                hunks.add(hunk(diff.subList(at + 1, end)));
                at = end;
            }
            patches.add(new Patch(path, List.copyOf(hunks)));
        }
        return patches;
    }

    private static boolean isHunkLine(String line) {
        return !line.startsWith("@@") && !line.startsWith("--- ");
    }

    private static Hunk hunk(List<String> lines) {
        List<String> before = new ArrayList<>();
        List<String> after = new ArrayList<>();
        for (String line : lines) {
            char kind = line.isEmpty() ? ' ' : line.charAt(0);
            String text = line.isEmpty() ? "" : line.substring(1);
            switch (kind) {
                case ' ' -> {
                    before.add(text);
                    after.add(text);
                }
                case '-' -> before.add(text);
                case '+' -> after.add(text);
                default -> throw new IllegalArgumentException("invalid line in the diff: " + line);
            }
        }
        return new Hunk(List.copyOf(before), List.copyOf(after));
    }

    /** Returns the text with all hunks applied. */
    String applyTo(String text) throws DoesNotApply {
        List<String> lines = new ArrayList<>(text.lines().toList());
        for (Hunk hunk : hunks) {
            int place = positionOf(hunk.before, lines);
            lines.subList(place, place + hunk.before.size()).clear();
            lines.addAll(place, hunk.after);
        }
        return String.join("\n", lines) + "\n";
    }

    private int positionOf(List<String> expected, List<String> lines) throws DoesNotApply {
        int found = -1;
        for (int i = 0; i + expected.size() <= lines.size(); i++) {
            if (lines.subList(i, i + expected.size()).equals(expected)) {
                if (found >= 0) {
                    throw new DoesNotApply(
                            path + " contains these lines more than once:\n" + String.join("\n", expected));
                }
                found = i;
            }
        }
        if (found < 0) {
            throw new DoesNotApply(path + " does not contain these lines:\n" + String.join("\n", expected));
        }
        return found;
    }
}

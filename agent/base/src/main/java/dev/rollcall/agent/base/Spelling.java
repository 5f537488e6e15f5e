package dev.rollcall.agent.base;

import java.util.Collection;
import java.util.Comparator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds the name that a user meant. */
public final class Spelling {
    private Spelling() {}

    /** The name that differs least from a misspelt one; null if none is similar. */
    public static @Nullable String nearest(String misspelt, Collection<String> names) {
        return names.stream()
                .filter(name -> editDistance(misspelt, name) < Math.min(3, Math.min(misspelt.length(), name.length())))
                .min(Comparator.comparingInt(name -> editDistance(misspelt, name)))
                .orElse(null);
    }

    /** Edit distance of two words (Levenshtein). */
    private static int editDistance(String from, String to) {
        int[] row = IntStream.rangeClosed(0, to.length()).toArray();
        for (int i = 1; i <= from.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[to.length()];
    }
}

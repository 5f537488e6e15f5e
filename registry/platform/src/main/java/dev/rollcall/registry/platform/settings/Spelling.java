package dev.rollcall.registry.platform.settings;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds the name that a user meant. */
public final class Spelling {
    /** A shorter name is one letter away from too many texts. */
    private static final int SHORTEST_WORD = 3;

    /** From this length on, a name is still recognized with two wrong letters. */
    private static final int LONG_WORD = 7;

    private Spelling() {}

    /** The name that differs least from a misspelt one; null if none is similar. */
    public static @Nullable String nearest(String misspelt, Collection<String> names) {
        return similar(misspelt, names).stream().findFirst().orElse(null);
    }

    /** The names that are similar to a misspelt one, the nearest first. */
    public static List<String> similar(String misspelt, Collection<String> names) {
        return names.stream()
                .filter(name -> Math.abs(misspelt.length() - name.length()) < 3)
                .filter(name -> editDistance(misspelt, name) < Math.min(3, Math.min(misspelt.length(), name.length())))
                .sorted(Comparator.comparingInt(name -> editDistance(misspelt, name)))
                .toList();
    }

    /**
     * Returns the name of which a text is almost surely a variant; null for none. It is stricter than {@link #nearest}, which only
     * gives advice, so a request can be refused for it: {@code tags}, {@code tag[]} and {@code tga} are variants of {@code tag},
     * but {@code nonce} is none of {@code zone}. Case and punctuation do not count.
     */
    public static @Nullable String variantOf(String text, Collection<String> names) {
        String given = letters(text);
        return names.stream()
                .filter(name -> isVariant(given, letters(name)))
                .min(Comparator.comparingInt(name -> Math.abs(given.length() - name.length())))
                .orElse(null);
    }

    private static boolean isVariant(String given, String name) {
        if (name.length() < SHORTEST_WORD) {
            return given.equals(name) || given.equals(name + "s");
        }
        int typos = name.length() < LONG_WORD ? 1 : 2;
        return given.startsWith(name)
                || (Math.abs(given.length() - name.length()) <= typos
                        && (editDistance(given, name) <= typos || isSwap(given, name)));
    }

    /** Whether two words differ only in the order of two adjacent letters. */
    private static boolean isSwap(String one, String other) {
        int at = Arrays.mismatch(one.toCharArray(), other.toCharArray());
        return at >= 0
                && at + 1 < Math.min(one.length(), other.length())
                && one.charAt(at) == other.charAt(at + 1)
                && one.charAt(at + 1) == other.charAt(at)
                && one.substring(at + 2).equals(other.substring(at + 2));
    }

    private static String letters(String text) {
        StringBuilder letters = new StringBuilder(text.length());
        for (int at = 0; at < text.length(); at++) {
            if (Character.isLetterOrDigit(text.charAt(at))) {
                letters.append(Character.toLowerCase(text.charAt(at)));
            }
        }
        return letters.toString();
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

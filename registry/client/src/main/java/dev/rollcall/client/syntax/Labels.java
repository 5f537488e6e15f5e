package dev.rollcall.client.syntax;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Derives the DNS labels that the registry requires from registered names and ids, which may contain any
 * character. As in Consul, upper and lower case are not distinguished.
 */
public final class Labels {
    private static final Pattern ILLEGAL = Pattern.compile("[^a-z0-9]+");
    private static final int HASH_LENGTH = 10;

    /** Maximum length of a registered name or id. */
    public static final int MAX_NAME_LENGTH = 512;

    private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}_][\\p{L}\\p{N}_.:@-]*");

    private Labels() {}

    /** Whether {@link #requireName} accepts a text. */
    public static boolean isName(String text) {
        return HostNames.isLabel(text)
                || (text.length() <= MAX_NAME_LENGTH && NAME.matcher(text).matches());
    }

    /**
     * Validates a name or id for a registration, and returns it. Lookups take any text, because Consul's API does.
     *
     * @param what name of the value in the error message
     * @throws IllegalArgumentException if it is not valid
     */
    public static String requireName(String what, String name) {
        if (!isName(name)) {
            throw new IllegalArgumentException(what + " '" + name + "' is not valid: use 1 to " + MAX_NAME_LENGTH
                    + " letters, digits and _ . : @ -, starting with a letter, a digit or _");
        }
        return name;
    }

    /**
     * Returns the name in lower case if that is a DNS label. Otherwise returns its legal characters and a hash, so that
     * different names have different labels.
     */
    public static String of(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        return HostNames.isLabel(lower) ? lower : readable(lower, hash(lower));
    }

    /**
     * Returns the label of an instance. Consul's ids are unique on one agent only, often the name of the service, but
     * Rollcall's are unique among all instances of a service.
     */
    public static String ofInstance(String id, String agent) {
        return readable(id.toLowerCase(Locale.ROOT), hash(agent + '\n' + id.toLowerCase(Locale.ROOT)));
    }

    /** Returns the legal characters of a name and a hash. */
    private static String readable(String lower, String hash) {
        String legal = ILLEGAL.matcher(lower).replaceAll("-");
        int start = legal.startsWith("-") ? 1 : 0;
        int end = Math.min(legal.length(), start + HostNames.MAX_LABEL_LENGTH - HASH_LENGTH - 1);
        while (end > start && legal.charAt(end - 1) == '-') {
            end--;
        }
        return end <= start ? hash : legal.substring(start, end) + "-" + hash;
    }

    private static String hash(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest).substring(0, HASH_LENGTH);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }
}

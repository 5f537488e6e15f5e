package dev.rollcall.agent.server.runtime;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds arguments and environment variables that the JVM could not decode. The JVM silently replaces each such byte with
 * U+FFFD, so the text would be stored corrupted.
 */
public final class UndecodedText {
    private static final char REPLACEMENT = '\uFFFD';

    private UndecodedText() {}

    /** An error message for the first one; null if there is none. */
    public static @Nullable String find(List<String> args, Map<String, String> environment) {
        // The launcher itself passes the words after -- to the program of rollcall run.
        boolean hasProgram = System.getProperty("rollcall.program") != null && args.contains("--");
        int own = hasProgram ? args.indexOf("--") : args.size();
        for (int i = 0; i < own; i++) {
            if (isDamaged(args.get(i), "cmdline", "")) {
                return "argument " + (i + 1) + reason();
            }
        }
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            String name = variable.getKey();
            if ((name.startsWith("ROLLCALL_") || name.startsWith("ETCD_"))
                    && isDamaged(variable.getValue(), "environ", name + "=")) {
                return name + reason();
            }
        }
        return null;
    }

    private static String reason() {
        String encoding = System.getProperty("sun.jnu.encoding", "unknown");
        return encoding.equals("UTF-8")
                ? " is not valid UTF-8; kv put reads other values from standard input"
                : " has characters that the locale's encoding, " + encoding + ", does not have; set LC_ALL=C.UTF-8";
    }

    /** U+FFFD may also be part of the original text; then the kernel has its UTF-8 encoding. */
    private static boolean isDamaged(String text, String source, String prefix) {
        return text.indexOf(REPLACEMENT) >= 0 && !isGiven(prefix + text, source);
    }

    private static boolean isGiven(String text, String source) {
        // Compares bytes, one to a char. Each string of the file ends with a zero.
        String bytes = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        try {
            String strings = Files.readString(Path.of("/proc/self", source), StandardCharsets.ISO_8859_1);
            return ('\0' + strings).contains('\0' + bytes + '\0');
        } catch (IOException e) {
            // Without /proc, assume that the JVM inserted the character.
            return false;
        }
    }
}

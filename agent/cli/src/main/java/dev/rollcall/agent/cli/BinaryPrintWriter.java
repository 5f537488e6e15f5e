package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.client.syntax.PlainText;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Output of a command, in UTF-8 regardless of the locale. Lines contain the text of users, which must not control a
 * terminal.
 */
public final class BinaryPrintWriter extends PrintWriter {
    private static final Pattern BETWEEN_BREAKS = Pattern.compile("[^\\n\\t]+");

    private final OutputStream stream;
    private final boolean terminal;

    BinaryPrintWriter(OutputStream stream, boolean autoFlush, boolean terminal) {
        super(stream, autoFlush, StandardCharsets.UTF_8);
        this.stream = stream;
        this.terminal = terminal;
    }

    /** Whether a file descriptor of this process is known to be a terminal. */
    public static boolean isTerminal(int descriptor) {
        try {
            // System.console() also depends on standard input, and in some JDKs on neither.
            Path device = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor));
            return device.toString().matches("/dev/(pts/|tty|console).*");
        } catch (IOException notLinux) {
            return false;
        }
    }

    boolean writesToTerminal() {
        return terminal;
    }

    /** Prints a text with escapes for its control characters, except for line breaks and tabs. JSON keeps its meaning. */
    @Override
    public void println(String text) {
        Matcher parts = BETWEEN_BREAKS.matcher(text);
        super.println(parts.replaceAll(part -> Matcher.quoteReplacement(PlainText.escape(part.group()))));
    }

    /** Prints the bytes and a line break. They are unchanged unless the output is known to be a terminal. */
    void println(ByteString bytes) {
        if (terminal) {
            println(bytes.toStringUtf8());
        } else if (bytes.isValidUtf8()) {
            super.println(bytes.toStringUtf8());
        } else {
            flush();
            try {
                bytes.writeTo(stream);
            } catch (IOException e) {
                setError();
            }
            println();
        }
    }
}

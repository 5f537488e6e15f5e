package dev.rollcall.agent.discovery.definition;

import dev.rollcall.client.syntax.PemBlocks;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.registry.platform.settings.Values;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Parses the health checks of {@code --check}, and the texts that a {@link CheckForm} shares with them. */
public final class CheckConfig {
    private static final int MAX_CA_FILE_MIB = 16;
    private static final String EXEC = "exec:";
    private static final String TTL = "ttl:";
    private static final Pattern START_OF_CHECK = Pattern.compile("\\w+://|" + EXEC + "|" + TTL);
    private static final Pattern URL_WITH_PATH = Pattern.compile("(?i)https?://[^/?#]+[/?#].*");

    private CheckConfig() {}

    /** Parses a URL, {@code exec:PROGRAM ARGS} or {@code ttl:TIME}. */
    public static CheckAction parse(String text) throws ConfigException {
        if (text.startsWith(EXEC)) {
            return command(text.substring(EXEC.length()));
        }
        if (text.startsWith(TTL)) {
            return new CheckAction.Ttl(Values.duration(text.substring(TTL.length())));
        }
        return CheckAction.parse(text);
    }

    /**
     * Splits the value of a variable into checks. A comma in the path or query of an HTTP URL belongs to that URL, unless
     * another check begins after it. A comma between the quotes of a command belongs to the command.
     *
     * @param warnings receives a warning if a comma can be meant either way
     */
    public static List<String> split(String variable, String text, List<String> warnings) {
        List<String> checks = new ArrayList<>();
        StringBuilder commas = new StringBuilder();
        for (String part : text.split(",", -1)) {
            commas.append(',');
            if (part.isBlank()) {
                continue;
            }
            int last = checks.size() - 1;
            boolean inUrl = last >= 0
                    && URL_WITH_PATH.matcher(checks.get(last)).matches()
                    && !Character.isWhitespace(part.charAt(0));
            // The warnings must not contain the URL, which can have a secret.
            if (last >= 0 && isInQuotes(checks.get(last))) {
                checks.set(last, checks.get(last) + commas + part);
            } else if (inUrl && !START_OF_CHECK.matcher(part).lookingAt()) {
                checks.set(last, checks.get(last) + commas + part.strip());
            } else {
                if (inUrl && checks.get(last).contains("?")) {
                    warnings.add(variable + ": a comma ends the query of check " + checks.size() + " and starts another"
                            + " check: write %2C for a comma in the URL, or a space after a comma between checks");
                }
                checks.add(isInQuotes(part.stripLeading()) ? part.stripLeading() : part.strip());
            }
            commas.setLength(0);
        }
        return checks;
    }

    private static boolean isInQuotes(String start) {
        return start.startsWith(EXEC) && !ShellWords.of(start).complete();
    }

    /** The errors must not contain the arguments, which can be secrets. */
    static CheckAction.Command command(String line) {
        ShellWords split = ShellWords.of(line);
        if (!split.complete()) {
            throw new InvalidServiceException("a quote is not closed: close it, or write \\ before it");
        }
        if (split.needsShell()) {
            throw new InvalidServiceException("a command runs without a shell: for |, >, && and $, use sh -c 'COMMAND',"
                    + " or put them in single quotes if they are plain text");
        }
        return new CheckAction.Command(split.words());
    }

    /** Requires the name of a PEM file that contains at least one certificate. */
    public static String caFile(String name) throws ConfigException {
        byte[] content;
        try {
            content = TextFile.bytes(Path.of(name), MAX_CA_FILE_MIB);
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
        try {
            PemBlocks.certificates(TextFile.decode("it", content));
            return name;
        } catch (IOException | CertificateException e) {
            throw new ConfigException(name + " is not a file of CA certificates: " + e.getMessage());
        }
    }
}

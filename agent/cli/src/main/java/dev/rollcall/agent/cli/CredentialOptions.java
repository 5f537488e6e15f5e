package dev.rollcall.agent.cli;

import java.io.Console;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The user of a command, unless its certificate names it. */
final class CredentialOptions {
    @Option(
            names = "--user",
            paramLabel = "NAME[:PASSWORD]",
            description =
                    "user to log in as; without a password, it is read from --password-file or asked for (default: $ROLLCALL_USER, else $ETCDCTL_USER)")
    private @Nullable String user;

    @Option(
            names = "--password",
            paramLabel = "PASSWORD",
            description = "password of --user (default: $ROLLCALL_PASSWORD, else $ETCDCTL_PASSWORD)")
    private @Nullable String password;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "file whose first line is the password of --user")
    private @Nullable Path passwordFile;

    @Option(
            names = "--token",
            paramLabel = "TOKEN",
            description = "a token, in place of --user (default: $ROLLCALL_TOKEN)")
    private @Nullable String token;

    /** @param source of the password, for an error */
    record Login(String user, String password, String source) {
        @Override
        public String toString() {
            return user;
        }
    }

    /** Returns the environment without its token if the arguments name a user, because an option precedes a variable. */
    static Map<String, String> applicable(Map<String, String> variables, List<String> args) {
        Map<String, String> rest = new HashMap<>(variables);
        if (args.stream().takeWhile(arg -> !arg.equals("--")).anyMatch(arg -> arg.matches("(?s)--user(=.*)?"))) {
            List.of("ROLLCALL_TOKEN", "ETCDCTL_TOKEN").forEach(rest::remove);
        }
        return rest;
    }

    /** Refuses credentials on the command line that others would replace. */
    static void refuseUnused(ParseResult parsed) {
        List<CommandLine> levels = parsed.asCommandLineList();
        CommandLine command = levels.get(levels.size() - 1);
        OptionSpec user = command.getCommandSpec().findOption("--user");
        Predicate<String> given =
                option -> levels.stream().anyMatch(one -> one.getParseResult().hasMatchedOption(option));
        if (user == null || command.isUsageHelpRequested()) {
            return;
        }
        if (given.test("--token")
                && Stream.of("--user", "--password", "--password-file").anyMatch(given)) {
            throw new ParameterException(command, "--token replaces a user and its password: use one of them");
        }
        String name = user.getValue();
        if (given.test("--password") && (name == null || name.contains(":") || given.test("--password-file"))) {
            throw new ParameterException(command, "--password needs a --user that has no other password");
        }
    }

    boolean isGiven() {
        return token != null || user != null;
    }

    /** Returns null if there is none. It takes precedence over a user, whose variable may be meant for etcdctl. */
    @Nullable
    String token() {
        return token == null ? null : requireToken(token);
    }

    static String requireToken(String token) {
        if (!token.strip().matches("[!-~]+")) {
            throw new IllegalArgumentException("--token is not one word: use the output of 'rollcall token create'");
        }
        return token.strip();
    }

    @Nullable
    Path passwordFile() {
        return passwordFile;
    }

    /** Returns null without {@code --user}. */
    @Nullable
    Login login() {
        if (user == null) {
            if (passwordFile != null) {
                throw new IllegalArgumentException("--password-file needs --user");
            }
            return null;
        }
        String[] parts = user.split(":", 2);
        if (parts.length == 2 && passwordFile != null) {
            throw new IllegalArgumentException("--user has a password, and --password-file too: use one of them");
        }
        if (passwordFile != null) {
            return new Login(parts[0], PasswordFile.read(passwordFile), passwordFile.toString());
        }
        String given = parts.length == 2 ? parts[1] : password;
        return new Login(parts[0], given != null ? given : ask(parts[0]), "the given password");
    }

    private static String ask(String name) {
        Console console = BinaryPrintWriter.isTerminal(1) ? System.console() : null;
        char[] typed = console == null ? null : console.readPassword("Password of %s: ", name);
        if (typed == null) {
            throw new IllegalArgumentException(
                    "--user needs a name and a password: add --password-file, or set ROLLCALL_USER=NAME:PASSWORD");
        }
        return new String(typed);
    }
}

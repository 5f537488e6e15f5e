package dev.rollcall.agent.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of commands that need the role {@code root}. Without other credentials, they use the password that {@code auth init} has saved. */
abstract class RootCommand extends RemoteCommand {
    static final String ROOT = "root";

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description =
                    "directory of the files USER.password; without other credentials, root.password is used (default: ${DEFAULT-VALUE})")
    private Path directory = Path.of("passwords");

    final Path passwordFile(String user) {
        return directory.resolve(user + ".password");
    }

    @Override
    final CredentialOptions.@Nullable Login defaultLogin() {
        Path file = passwordFile(ROOT);
        return Files.exists(file) ? new CredentialOptions.Login(ROOT, PasswordFile.read(file), file.toString()) : null;
    }
}

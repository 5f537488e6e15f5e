package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.help.ManPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "man",
        description = "Writes a man page for each command into a directory.",
        footer = {"", "Example: rollcall man ~/.local/share/man/man1"})
final class ManCommand extends BaseCommand implements Runnable {
    @Parameters(paramLabel = "DIR", description = "is created if it is missing; earlier pages are replaced")
    private Path directory = Path.of("");

    @Override
    public void run() {
        try {
            Files.createDirectories(directory);
            for (var page : ManPage.all(spec().root()).entrySet()) {
                Files.writeString(directory.resolve(page.getKey()), page.getValue());
            }
        } catch (IOException e) {
            throw new CommandException(
                    "cannot write into " + directory + ": name a directory that this user may write");
        }
    }
}

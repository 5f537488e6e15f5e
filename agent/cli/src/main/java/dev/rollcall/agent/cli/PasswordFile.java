package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.storage.files.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Objects;

/** A file whose first line is a password, as agents read it. */
final class PasswordFile {
    private static final int RANDOM_BYTES = 20;
    private static final int MAX_BYTES = 64 << 10;

    private PasswordFile() {}

    static String read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            String password = TokenFormats.passwordIn(TextFile.decode(file, in.readNBytes(MAX_BYTES)));
            if (password.isEmpty()) {
                throw new CommandException(file + " has an empty first line: write the password or token there");
            }
            return password;
        } catch (NoSuchFileException e) {
            throw new CommandException(file + " does not exist");
        } catch (IOException e) {
            throw new CommandException("cannot read " + file + ": " + e.getMessage());
        }
    }

    /** Reads the file; first creates it with a random password if it does not exist. It is on the disk before a user depends on it. */
    static String readOrCreate(Path file) {
        if (!Files.exists(file)) {
            byte[] random = new byte[RANDOM_BYTES];
            new SecureRandom().nextBytes(random);
            try {
                Files.createDirectories(
                        Objects.requireNonNull(file.toAbsolutePath().getParent()));
                try (FileChannel out = PrivateFiles.open(file)) {
                    out.write(StandardCharsets.US_ASCII.encode(HexFormat.of().formatHex(random) + "\n"));
                    out.force(true);
                }
            } catch (IOException e) {
                throw CommandException.cannotWrite(file, file, e);
            }
        }
        return read(file);
    }
}

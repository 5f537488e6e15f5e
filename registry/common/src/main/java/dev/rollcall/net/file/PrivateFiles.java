package dev.rollcall.net.file;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Keeps programs working that were made from the examples of 0.3.0.
 *
 * @deprecated use {@link java.nio.file.Files#walkFileTree}
 */
@Deprecated(since = "0.4.0")
public final class PrivateFiles {
    private PrivateFiles() {}

    public static void deleteTree(Path directory) throws IOException {
        dev.rollcall.common.file.PrivateFiles.deleteTree(directory);
    }
}

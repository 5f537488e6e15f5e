package dev.rollcall.storage.files;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Names the user of this process in messages about the permissions of files. */
public final class ProcessUser {
    private ProcessUser() {}

    /** Returns the name, and on Linux also the number, because the host of a container does not know that name. */
    public static String describe() {
        String name = System.getProperty("user.name");
        try {
            return Files.readAllLines(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1).stream()
                    .filter(line -> line.startsWith("Uid:"))
                    .map(line -> line.split("\\s+", -1)[2])
                    .map(number -> name.equals("?") ? number : number + " (" + name + ")")
                    .findFirst()
                    .orElse(name);
        } catch (IOException notLinux) {
            return name;
        }
    }
}

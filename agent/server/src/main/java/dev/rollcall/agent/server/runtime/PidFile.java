package dev.rollcall.agent.server.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The file in which scripts find the process ID of the agent. An agent also runs if it cannot write the file. */
public record PidFile(Path path) {
    private static final Logger log = LoggerFactory.getLogger(PidFile.class);

    /** Replaces the file. It does not follow a link, because the directory may be shared with other users. */
    public void write() {
        delete();
        try {
            Files.writeString(path, ProcessHandle.current().pid() + "\n", StandardOpenOption.CREATE_NEW);
        } catch (IOException e) {
            log.warn("cannot write --pid-file {}: name a regular file in a writable directory", path);
        }
    }

    /** Leaves devices and directories alone. */
    public void delete() {
        if (Files.isRegularFile(path) && !path.toFile().delete()) {
            log.warn("cannot delete --pid-file {}: make its directory writable", path);
        }
    }
}

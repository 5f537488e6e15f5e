package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.register.SavedServices.Change;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.storage.files.PrivateFiles;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changes since a {@link SavedServicesFile} was last written whole, one JSON object a line. Each names the content that
 * it follows, so that it is never applied to another. All methods block, and only one may run at a time.
 */
final class Journal {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    private final Path path;
    private @Nullable FileChannel file;
    private @Nullable Writer out;
    private boolean inDirectory;

    Journal(Path path) {
        this.path = path;
    }

    /** Returns the changes that follow a content. Unsynced lines may be damaged after a power loss, and are left out. */
    List<Change> read(long content) throws IOException {
        List<Change> changes = new ArrayList<>();
        if (!Files.exists(path)) {
            return changes;
        }
        try (BufferedReader in =
                new BufferedReader(new InputStreamReader(Files.newInputStream(path), StandardCharsets.UTF_8))) {
            int number = 1;
            for (String line = in.readLine(); line != null; line = in.readLine(), number++) {
                try {
                    JsonReader json = new JsonReader(new JsonObject(line)).require("follows");
                    if (json.longNumber("follows") == content) {
                        changes.add(Change.decode(json));
                    }
                } catch (DecodeException | InvalidServiceException | IllegalArgumentException damaged) {
                    LOG.warn("line {} of {} is incomplete or damaged: the change in it is lost", number, path);
                }
            }
        }
        return changes;
    }

    /** Appends changes and returns the size of the file. After a failure, the journal has to be {@linkplain #delete deleted}. */
    long append(long content, List<Change> changes, boolean sync) throws IOException {
        if (file == null || out == null) {
            // Health checks can contain credentials.
            file = PrivateFiles.open(path);
            out = SavedServicesFile.writer(file);
        }
        for (Change change : changes) {
            out.write(change.encode().put("follows", content).encode());
            out.write('\n');
        }
        out.flush();
        if (sync) {
            file.force(false);
            if (!inDirectory) {
                PrivateFiles.forceDirectoryOf(path);
                inDirectory = true;
            }
        }
        return file.position();
    }

    long size() {
        return path.toFile().length();
    }

    void delete() throws IOException {
        close();
        Files.deleteIfExists(path);
    }

    void close() throws IOException {
        FileChannel open = file;
        file = null;
        out = null;
        inDirectory = false;
        if (open != null) {
            open.close();
        }
    }
}

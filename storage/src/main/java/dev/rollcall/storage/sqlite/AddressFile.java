package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.files.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code addresses}: IP addresses of this host that are used in the agent's URLs, with their network
 * interfaces. After a restart it distinguishes an address that the host has lost from one that it never had, such as
 * that of a NAT gateway.
 *
 * <p>Each line has a key, a space and a value; {@code FORMAT.md} lists the keys. Not synced: if the file is lost, a missing
 * address is treated as one that the host never had. One thread at a time.
 */
public final class AddressFile {
    static final String NAME = "addresses";

    private static final Logger LOG = LoggerFactory.getLogger(AddressFile.class);

    private static final String OTHERS = "/others";
    private static final String SUCCESSOR = "/successor";

    private final Path path;

    /**
     * Where the host has or had an address.
     *
     * @param others the other addresses of the interface when this one was first seen. Stored form: null before 0.4.0
     * @param successor the address of the interface that has replaced this one, if any
     */
    public record Assignment(
            String interfaceName,
            @Nullable List<String> others,
            @Nullable String successor) {}

    /** The file in a data directory. Read only, unless this process has locked the directory. */
    public AddressFile(Path directory) {
        this.path = directory.resolve(NAME);
    }

    /** Assignments by address; empty if there is no file. */
    public Map<String, Assignment> read() {
        Map<String, String> values = new TreeMap<>();
        try {
            List<String> lines = Files.exists(path) ? Files.readAllLines(path) : List.of();
            for (String line : lines) {
                int space = line.indexOf(' ');
                if (space > 0) {
                    values.put(line.substring(0, space), line.substring(space + 1));
                }
            }
        } catch (IOException e) {
            LOG.warn("cannot read {}; a changed address of this host may not be detected", path, e);
        }
        Map<String, Assignment> assignments = new TreeMap<>();
        values.forEach((key, value) -> {
            if (key.indexOf('/') < 0) {
                String text = values.get(key + OTHERS);
                List<String> others = text == null ? null : text.isEmpty() ? List.of() : List.of(text.split(",", -1));
                assignments.put(key, new Assignment(value, others, values.get(key + SUCCESSOR)));
            }
        });
        return assignments;
    }

    /** Replaces the content. */
    public void write(Map<String, Assignment> assignments) {
        StringBuilder text = new StringBuilder();
        assignments.forEach((address, assignment) -> {
            text.append(address + " " + assignment.interfaceName() + "\n");
            if (assignment.others() != null) {
                text.append(address + OTHERS + " " + String.join(",", assignment.others()) + "\n");
            }
            if (assignment.successor() != null) {
                text.append(address + SUCCESSOR + " " + assignment.successor() + "\n");
            }
        });
        try {
            AtomicFile.replace(path, ".next", text.toString());
        } catch (IOException e) {
            LOG.warn(
                    "cannot write {}; an address that changes while this member is stopped may not be detected",
                    path,
                    e);
        }
    }
}

package dev.rollcall.storage.sqlite;

import dev.rollcall.net.file.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code addresses}: IP addresses of this host that are used in the member's URLs, with their network
 * interfaces. After a restart it distinguishes an address that the host has lost from one that it never had, such as
 * that of a NAT gateway.
 *
 * <p>Text with one address, a space and the interface on each line. Not synced: if the file is lost, a missing address
 * is treated as one that the host never had. One thread at a time.
 */
public final class AddressFile {
    static final String NAME = "addresses";

    private static final Logger LOG = LoggerFactory.getLogger(AddressFile.class);

    private final Path path;

    /** The file in a data directory that this process has locked. */
    public AddressFile(DataDirectory directory) {
        this(directory.path());
    }

    /** The file in a data directory. Read only, unless this process has locked the directory. */
    public AddressFile(Path directory) {
        this.path = directory.resolve(NAME);
    }

    /** Interfaces by address; empty if there is no file. */
    public Map<String, String> read() {
        Map<String, String> interfaces = new TreeMap<>();
        try {
            List<String> lines = Files.exists(path) ? Files.readAllLines(path) : List.of();
            for (String line : lines) {
                int space = line.indexOf(' ');
                if (space > 0) {
                    interfaces.put(line.substring(0, space), line.substring(space + 1));
                }
            }
        } catch (IOException e) {
            LOG.warn("cannot read {}; a changed address of this host may not be detected", path, e);
        }
        return interfaces;
    }

    /** Replaces the content. */
    public void write(Map<String, String> interfaces) {
        StringBuilder text = new StringBuilder();
        interfaces.forEach(
                (address, name) -> text.append(address).append(' ').append(name).append('\n'));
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

package dev.rollcall.agent.discovery.definition;

import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.FileNames;
import dev.rollcall.registry.platform.settings.TextFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the texts of {@code --services-file} or {@code --config-dir}, each of which names a file or a directory. */
public record ServiceFiles(long maxCharacters, boolean consulFormat) {
    /** As in Consul, hidden files count. The exceptions are the lock files of Emacs and the metadata of macOS. */
    private static final Pattern READ_OF_CONSUL = Pattern.compile("(?s)(?!\\.[#_]).*\\.(hcl|json)");

    private static final Pattern SERVICES_KEY = Pattern.compile("(?m)^services *:|\"services\" *:");

    /** Kubernetes updates a ConfigMap by replacing this link. It adds and removes the links of the files later. */
    private static final String CONFIG_MAP_DATA = "..data";

    private static final int MAX_ENTRIES = 1_000;
    private static final int MAX_TOTAL_MIB = 4;
    private static final int MAX_READS = 4;

    /** Parsing takes up to 200 times the size of a text, and the running agent needs most of its heap. */
    private static final int HEAP_PER_CHARACTER = 512;

    /** Returns the reader for the start, when the whole heap is free. */
    public static ServiceFiles atStart() {
        return new ServiceFiles(Long.MAX_VALUE, false);
    }

    /** Returns a reader that refuses files that could exhaust the heap of a running agent. */
    public static ServiceFiles atReload(long heapBytes) {
        return new ServiceFiles(heapBytes / HEAP_PER_CHARACTER, false);
    }

    /** Returns a reader of the files that Consul would read. */
    public ServiceFiles ofConsul() {
        return new ServiceFiles(maxCharacters, true);
    }

    /**
     * Returns the text of each file, in the order of their names.
     *
     * @param warnings receives a warning for each file that may be meant to be read, but is not
     */
    public SortedMap<Path, String> read(Path path, List<String> warnings) throws ConfigException {
        try {
            if (!Files.isDirectory(path)) {
                String name = String.valueOf(path.getFileName());
                if (consulFormat
                        && Files.exists(path)
                        && !READ_OF_CONSUL.matcher(name).matches()) {
                    throw new IOException(path + " is neither a directory nor a file that ends with .hcl or .json");
                }
                String text = text(path);
                requireSize(path, text.length());
                return new TreeMap<>(Map.of(path, text));
            }
            // Two equal results show that no update was in progress.
            SortedMap<Path, String> texts = directory(path, warnings);
            for (int i = 1; i < MAX_READS; i++) {
                SortedMap<Path, String> again = directory(path, new ArrayList<>());
                if (again.equals(texts)) {
                    return texts;
                }
                texts = again;
            }
            throw new ConfigException(path + " changes while it is read: try again");
        } catch (AccessDeniedException e) {
            throw new ConfigException(path + " cannot be read: permission denied");
        } catch (IOException | UncheckedIOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    private SortedMap<Path, String> directory(Path path, List<String> warnings) throws IOException {
        Path directory = Files.isDirectory(path.resolve(CONFIG_MAP_DATA)) ? path.resolve(CONFIG_MAP_DATA) : path;
        List<Path> entries;
        try (Stream<Path> all = Files.list(directory)) {
            entries = all.limit(MAX_ENTRIES + 1).sorted().toList();
        }
        if (entries.size() > MAX_ENTRIES) {
            throw new IOException(path + " has more than " + MAX_ENTRIES + " files: put several services into each");
        }
        SortedMap<Path, String> texts = new TreeMap<>();
        long size = 0;
        for (Path file : entries) {
            String name = String.valueOf(file.getFileName());
            Path shown = path.resolve(name);
            boolean leftover = FileNames.isLeftover(name);
            boolean read = consulFormat ? READ_OF_CONSUL.matcher(name).matches() : !leftover && FileNames.isYaml(name);
            if (!read || Files.isDirectory(file)) {
                if (!leftover && !consulFormat && listsServices(file)) {
                    throw new IOException(shown + " lists services, but is not read: let its name end with .yaml, or"
                            + " with .disabled");
                }
                if (!leftover) {
                    warnings.add(shown + " is ignored: only files that end with "
                            + (consulFormat ? ".hcl" : ".yaml, .yml") + " or .json are read");
                }
                continue;
            }
            if (!Files.isRegularFile(file)) {
                throw new IOException(shown + " is a broken link, a pipe or a device: repair or remove it");
            }
            String text = text(file);
            size += text.length();
            requireSize(path, size);
            texts.put(shown, text);
        }
        return texts;
    }

    private static boolean listsServices(Path file) {
        try {
            return Files.isRegularFile(file) && SERVICES_KEY.matcher(text(file)).find();
        } catch (IOException noText) {
            return false;
        }
    }

    private void requireSize(Path path, long characters) throws IOException {
        if (characters > MAX_TOTAL_MIB << 20) {
            throw new IOException("the files in " + path + " are larger than " + MAX_TOTAL_MIB + " MiB together");
        }
        if (characters > maxCharacters) {
            throw new IOException(path + " has more than the " + (maxCharacters >> 10)
                    + " KiB that the heap of this agent allows for a reload: restart it with more memory");
        }
    }

    private static String text(Path file) throws IOException {
        return TextFile.read(file, TextFile.MAX_MIB);
    }
}

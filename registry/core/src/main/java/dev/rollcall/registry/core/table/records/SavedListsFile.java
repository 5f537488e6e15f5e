package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.ServiceUsers;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * The file of the saved lists, as {@code storage/FORMAT.md} describes it. It has the keys and values of the store, so
 * a table validates them like any other list. All methods block.
 *
 * @param maxBytes limit of a file that is written
 */
public record SavedListsFile(Path path, int maxBytes) {
    /** Stands for this site where the name of a linked one is expected. */
    public static final String LOCAL = "";

    private static final String FORMAT = "rollcall saved lists 1";
    private static final String LIST = "list ";
    private static final String ALL_SERVICES = "all services";
    private static final int CHECKSUM_BYTES = "crc32c 00000000\n".length();

    /**
     * @param owner names the store and the users of the agent
     * @param access what the agent knows about who may read the lists
     * @param current when all lists were last known to be current
     * @param inOutage whether the store was away when they were written
     * @param unreachable the keys of the instances whose last probe has failed
     */
    public record Header(
            String owner,
            JsonObject access,
            SavedTime current,
            long revision,
            long fleetSize,
            boolean inOutage,
            List<String> unreachable) {
        private JsonObject encode() {
            return JsonObject.of("owner", owner, "access", access, "revision", revision, "fleetSize", fleetSize)
                    .put("inOutage", inOutage)
                    .put("unreachable", new JsonArray(unreachable))
                    .put("wallMs", current.wallMs())
                    .put("boot", current.boot())
                    .put("monotonicMs", current.monotonicMs());
        }

        private static Header decode(JsonReader json) {
            return new Header(
                    json.text("owner"),
                    json.object("access"),
                    new SavedTime(json.longNumber("wallMs"), json.text("boot"), json.longNumber("monotonicMs")),
                    json.longNumber("revision"),
                    json.longNumber("fleetSize"),
                    json.flag("inOutage"),
                    json.texts("unreachable"));
        }
    }

    /** What the store has of one service at one site. */
    public record Stored(String site, ServiceRules rules, List<ServiceInstance> instances) {}

    /**
     * What is written.
     *
     * @param used the services that clients have looked up; the others give way first
     * @param allServices whether this site has no other service
     */
    public record Lists(
            SiteDirectory directory, Map<String, List<Stored>> byService, Set<String> used, boolean allServices) {}

    /** @param omitted the services that did not fit */
    public record Written(int bytes, List<String> omitted) {}

    /**
     * What is read.
     *
     * @param bySite the records by site and service. The directory is the local service {@link StoredLists#DIRECTORY}
     */
    public record Content(Header header, Map<String, Map<String, List<Pair>>> bySite, boolean allServices) {}

    /** Replaces the file. A service is written with all its sites or not at all, and the largest ones give way. */
    public Written write(Header header, Lists lists) throws IOException {
        PrivateFiles.createParents(path);
        try (AtomicFile next = new AtomicFile(path.resolveSibling(path.getFileName() + ".new"))) {
            CheckedOutputStream out = new CheckedOutputStream(
                    new BufferedOutputStream(Channels.newOutputStream(next.channel())), new CRC32C());
            byte[] head = utf8(FORMAT + "\n" + header.encode().encode() + "\n" + encode(lists.directory()));
            byte[] all = utf8(ALL_SERVICES + "\n");
            out.write(head);
            int bytes = head.length + all.length + CHECKSUM_BYTES;
            List<String> omitted = new ArrayList<>();
            Comparator<Map.Entry<String, List<Stored>>> order =
                    Comparator.comparing(entry -> !lists.used().contains(entry.getKey()));
            order = order.thenComparingLong(entry -> rank(entry.getValue()));
            for (Map.Entry<String, List<Stored>> service :
                    lists.byService().entrySet().stream().sorted(order).toList()) {
                // Encoding twice keeps no more than one record in memory.
                long size = lines(service.getKey(), service.getValue())
                        .mapToLong(line -> line.get().length)
                        .sum();
                if (bytes + size > maxBytes) {
                    omitted.add(service.getKey());
                    continue;
                }
                bytes += (int) size;
                for (Supplier<byte[]> line :
                        lines(service.getKey(), service.getValue()).toList()) {
                    out.write(line.get());
                }
            }
            if (lists.allServices() && omitted.isEmpty()) {
                out.write(all);
            }
            out.write(checksumLine(out.getChecksum().getValue()));
            out.flush();
            next.commit(path);
            return new Written(bytes, omitted);
        }
    }

    /** Names without instances come last, because a client can follow any number of them. */
    private static long rank(List<Stored> sites) {
        long instances = sites.stream().mapToLong(one -> one.instances().size()).sum();
        return instances == 0 ? Long.MAX_VALUE : instances;
    }

    private static String encode(SiteDirectory directory) {
        StringBuilder text = new StringBuilder(LIST + LOCAL + "/" + StoredLists.DIRECTORY + "\n");
        BiConsumer<String, Object> add = (key, value) -> text.append(line(key, value));
        add.accept(SiteDirectory.NAME_KEY, directory.name());
        add.accept(SiteDirectory.DEFAULTS_KEY, directory.defaults().encode());
        directory.links().forEach((site, link) -> add.accept(SiteDirectory.LINKS + site, link.encode()));
        directory.importers().forEach((site, agent) -> add.accept(SiteDirectory.IMPORTERS + site, agent));
        if (!directory.users().equals(ServiceUsers.UNKNOWN)) {
            add.accept(ServiceUsers.KEY, directory.users().encode());
        }
        if (directory.marked()) {
            add.accept(SiteDirectory.IN_USE_KEY, "");
        }
        return text.toString();
    }

    private static Stream<Supplier<byte[]>> lines(String service, List<Stored> sites) {
        Stream.Builder<Supplier<byte[]>> lines = Stream.builder();
        for (Stored stored : sites) {
            lines.add(() -> utf8(LIST + stored.site() + "/" + service + "\n"));
            if (!stored.rules().isEmpty()) {
                lines.add(() ->
                        utf8(line(ServiceRules.key(service), stored.rules().encode())));
            }
            for (ServiceInstance one : stored.instances()) {
                // Only a copy can be stored as a suspect. Otherwise the two encodings are equal.
                lines.add(() -> utf8(line(InstanceRecord.instanceKey(service, one.id()), SiteCopy.encode(one))));
            }
        }
        return lines.build();
    }

    /** Encoded JSON has no line breaks, but the name of an importer can be any text. */
    private static String line(String key, Object value) {
        return key + " " + value.toString().replace('\n', ' ').replace('\r', ' ') + "\n";
    }

    private static byte[] checksumLine(long checksum) {
        return utf8("crc32c " + HexFormat.of().toHexDigits((int) checksum) + "\n");
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** @throws IOException with the reason, also if the file is damaged or has another format */
    public Content read() throws IOException {
        // The limit depends on the heap, which can be a little smaller in the next run.
        if (Files.size(path) > maxBytes + maxBytes / 2) {
            throw new IOException("the file is too large for the memory of this agent");
        }
        byte[] bytes = Files.readAllBytes(path);
        int length = Math.max(0, bytes.length - CHECKSUM_BYTES);
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, length);
        if (!Arrays.equals(checksumLine(checksum.getValue()), Arrays.copyOfRange(bytes, length, bytes.length))) {
            throw new IOException("the file is damaged (wrong checksum)");
        }
        try {
            return parse(new BufferedReader(
                    new InputStreamReader(new ByteArrayInputStream(bytes, 0, length), StandardCharsets.UTF_8)));
        } catch (InvalidServiceException invalid) {
            throw new IOException("the file is damaged (" + invalid.getMessage() + ")", invalid);
        }
    }

    private static Content parse(BufferedReader lines) throws IOException {
        if (!FORMAT.equals(lines.readLine())) {
            throw new IOException("the file has the format of another version");
        }
        String first = Objects.toString(lines.readLine(), "");
        Header header = Header.decode(new JsonReader(JsonInput.object("its header", first)));
        Map<String, Map<String, List<Pair>>> bySite = new TreeMap<>();
        List<Pair> list = null;
        boolean allServices = false;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            int space = line.indexOf(' ');
            int slash = line.indexOf('/');
            if (line.equals(ALL_SERVICES)) {
                allServices = true;
            } else if (line.startsWith(LIST) && slash > 0) {
                list = new ArrayList<>();
                bySite.computeIfAbsent(line.substring(LIST.length(), slash), site -> new TreeMap<>())
                        .put(line.substring(slash + 1), list);
            } else if (list != null && line.startsWith(InstanceRecord.INSTANCES) && space > 0) {
                list.add(new Pair(line.substring(0, space), line.substring(space + 1), 0, 0, 0));
            } else {
                throw new IOException("the file is damaged (unknown line)");
            }
        }
        return new Content(header, bySite, allServices);
    }
}

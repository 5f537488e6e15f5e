package dev.rollcall.agent.testing.it.disk;

import dev.rollcall.agent.testing.it.disk.DiskTrace.Step;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Simulates a disk that loses power. It replays the recorded operations of a run and can produce a possible disk content
 * after each step: synced data is complete; of unsynced data any subset may exist, down to single sectors.
 *
 * <p>{@code fsync} on a file makes its data and length durable. {@code fsync} on a directory makes its names durable;
 * unsynced names are kept or lost in the order of the changes, as with a journaling file system.
 */
final class PowerLoss {
    private static final int SECTOR_BYTES = 512;

    /** Which unsynced writes are lost. */
    enum Loss {
        ALL_LOST,
        NONE_LOST,
        /** Individual writes. */
        SOME_LOST,
        /** Individual sectors. */
        SECTORS_LOST,
        /** All writes after a random one, and some sectors of that one. */
        TAIL_LOST
    }

    private record Write(long order, long offset, byte[] data, boolean truncates) {}

    private record Rename(long order, String name, String to, Content content) {}

    private record Sync(long order, String name, Content content) {}

    /** The content of a file, independent of its name. */
    private static final class Content {
        byte[] durable = {};
        final List<Write> pending = new ArrayList<>();

        byte[] with(byte[] bytes, Write write) {
            if (write.truncates()) {
                return Arrays.copyOf(bytes, (int) write.offset());
            }
            int end = (int) write.offset() + write.data().length;
            byte[] grown = bytes.length < end ? Arrays.copyOf(bytes, Math.max(end, bytes.length)) : bytes;
            System.arraycopy(write.data(), 0, grown, (int) write.offset(), write.data().length);
            return grown;
        }

        void sync(long order) {
            Iterator<Write> writes = pending.iterator();
            while (writes.hasNext()) {
                Write write = writes.next();
                if (write.order() < order) {
                    durable = with(durable, write);
                    writes.remove();
                }
            }
        }
    }

    private final Map<String, Content> names = new TreeMap<>();
    private final Map<String, Content> durableNames = new TreeMap<>();
    private final List<Rename> pendingNames = new ArrayList<>();
    private final Map<Long, Sync> syncs = new HashMap<>();
    private long order;

    /** Creates a disk with these files, all durable. */
    static PowerLoss of(Path directory) throws IOException {
        PowerLoss disk = new PowerLoss();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, Files::isRegularFile)) {
            for (Path file : files) {
                Content content = new Content();
                content.durable = Files.readAllBytes(file);
                disk.names.put(String.valueOf(file.getFileName()), content);
            }
        }
        disk.durableNames.putAll(disk.names);
        return disk;
    }

    /** Replays the next operation. */
    void step(Step step) {
        order++;
        String name = step.name();
        if (name.contains("/") || name.equals("other") || name.equals("LOCK") || name.equals("ballast")) {
            return;
        }
        switch (step.kind()) {
            case CREATE -> {
                Content created = new Content();
                names.put(name, created);
                pendingNames.add(new Rename(order, name, name, created));
            }
            case WRITE -> content(name).pending.add(new Write(order, step.number(), step.data(), false));
            case TRUNCATE -> content(name).pending.add(new Write(order, step.number(), step.data(), true));
            case UNLINK -> {
                Content deleted = Objects.requireNonNull(names.remove(name), name);
                pendingNames.add(new Rename(order, name, "", deleted));
            }
            case RENAME -> {
                Content moved = Objects.requireNonNull(names.remove(name), name);
                String to = new String(step.data(), StandardCharsets.UTF_8);
                names.put(to, moved);
                pendingNames.add(new Rename(order, name, to, moved));
            }
            case SYNC_BEGIN ->
                syncs.put(step.number(), new Sync(order, name, name.isEmpty() ? new Content() : content(name)));
            case SYNC_END -> synced(Objects.requireNonNull(syncs.remove(step.number()), name));
            case MKDIR -> {}
            case UNKNOWN -> throw new IllegalArgumentException(name);
        }
    }

    private Content content(String name) {
        return Objects.requireNonNull(names.get(name), name);
    }

    private void synced(Sync sync) {
        if (!sync.name().isEmpty()) {
            sync.content().sync(sync.order());
            return;
        }
        while (!pendingNames.isEmpty() && pendingNames.get(0).order() < sync.order()) {
            rename(durableNames, pendingNames.remove(0));
        }
    }

    private static void rename(Map<String, Content> in, Rename rename) {
        in.remove(rename.name());
        if (!rename.to().isEmpty()) {
            in.put(rename.to(), rename.content());
        }
    }

    /** The current content of a file as seen by a process, including unsynced writes. */
    byte[] read(String name) {
        Content content = content(name);
        byte[] bytes = content.durable.clone();
        for (Write write : content.pending) {
            bytes = content.with(bytes, write);
        }
        return bytes;
    }

    /** Writes a possible disk content after a power loss into an empty directory. */
    void fail(Path directory, Loss loss, SplittableRandom random) throws IOException {
        Map<String, Content> kept = new TreeMap<>(durableNames);
        int renames = switch (loss) {
            case ALL_LOST -> 0;
            case NONE_LOST -> pendingNames.size();
            default -> random.nextInt(pendingNames.size() + 1);
        };
        pendingNames.subList(0, renames).forEach(rename -> rename(kept, rename));
        long lastKept = lastKept(random);
        for (Map.Entry<String, Content> file : kept.entrySet()) {
            Content content = file.getValue();
            byte[] bytes = content.durable.clone();
            for (Write write : content.pending) {
                boolean whole = switch (loss) {
                    case ALL_LOST, SECTORS_LOST -> false;
                    case NONE_LOST -> true;
                    case SOME_LOST -> random.nextBoolean();
                    case TAIL_LOST -> write.order() < lastKept;
                };
                boolean torn = loss == Loss.SECTORS_LOST || (loss == Loss.TAIL_LOST && write.order() == lastKept);
                if (whole) {
                    bytes = content.with(bytes, write);
                } else if (torn) {
                    bytes = torn(content, bytes, write, random);
                }
            }
            Files.write(directory.resolve(file.getKey()), bytes);
        }
    }

    private long lastKept(SplittableRandom random) {
        List<Long> orders = new ArrayList<>();
        names.values().forEach(file -> file.pending.forEach(write -> orders.add(write.order())));
        return orders.isEmpty() ? 0 : orders.get(random.nextInt(orders.size()));
    }

    /** Applies some sectors of a write. Sectors are aligned to the file, so a write can start inside a sector. */
    private static byte[] torn(Content content, byte[] bytes, Write write, SplittableRandom random) {
        if (write.truncates()) {
            return random.nextBoolean() ? content.with(bytes, write) : bytes;
        }
        byte[] result = bytes;
        long end = write.offset() + write.data().length;
        for (long at = write.offset(); at < end; ) {
            long next = Math.min(end, (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
            if (random.nextBoolean()) {
                byte[] sector =
                        Arrays.copyOfRange(write.data(), (int) (at - write.offset()), (int) (next - write.offset()));
                result = content.with(result, new Write(0, at, sector, false));
            }
            at = next;
        }
        return result;
    }
}

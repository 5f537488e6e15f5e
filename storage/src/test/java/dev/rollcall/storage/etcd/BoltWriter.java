package dev.rollcall.storage.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.KeyValue;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Writes bbolt files with etcd's buckets, for content and page sizes that a real etcd does not produce on demand. */
@SuppressWarnings("ByteBufferBackingArray") // all buffers are allocated here
final class BoltWriter {
    private static final int HEADER = 16;

    private final int pageBytes;
    private final ByteOrder order;
    private final Map<String, TreeMap<byte[], byte[]>> buckets = new TreeMap<>();
    private final ByteArrayOutputStream pages = new ByteArrayOutputStream();

    BoltWriter(int pageBytes, ByteOrder order) {
        this.pageBytes = pageBytes;
        this.order = order;
        List.of("key", "meta", "lease", "auth", "authUsers", "authRoles").forEach(this::bucket);
    }

    BoltWriter() {
        this(4096, ByteOrder.LITTLE_ENDIAN);
    }

    private Map<byte[], byte[]> bucket(String name) {
        return buckets.computeIfAbsent(name, ignored -> new TreeMap<>(Arrays::compareUnsigned));
    }

    BoltWriter without(String bucket) {
        buckets.remove(bucket);
        return this;
    }

    BoltWriter set(String bucket, byte[] key, byte[] value) {
        bucket(bucket).put(key, value);
        return this;
    }

    BoltWriter set(String bucket, String key, byte[] value) {
        return set(bucket, key.getBytes(UTF_8), value);
    }

    static byte[] revision(long main, long sub) {
        return ByteBuffer.allocate(17)
                .putLong(main)
                .put((byte) '_')
                .putLong(sub)
                .array();
    }

    BoltWriter put(long main, long sub, String key, String value, long lease) {
        KeyValue kv = KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setCreateRevision(main)
                .setModRevision(main)
                .setVersion(1)
                .setLease(lease)
                .build();
        return set("key", revision(main, sub), kv.toByteArray());
    }

    BoltWriter delete(long main, String key) {
        byte[] marked = Arrays.copyOf(revision(main, 0), 18);
        marked[17] = 't';
        return set(
                "key",
                marked,
                KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build()
                        .toByteArray());
    }

    /** All numbers must be below 128. */
    BoltWriter lease(int id, int ttl, int remaining) {
        byte[] message = {8, (byte) id, 16, (byte) ttl, 24, (byte) remaining};
        return set("lease", ByteBuffer.allocate(8).putLong(id).array(), message);
    }

    /** The file without a hash. Its first meta page is older, and names no valid root. */
    byte[] database() {
        pages.reset();
        List<Map.Entry<byte[], byte[]>> headers = new ArrayList<>();
        buckets.forEach((name, content) -> {
            List<Map.Entry<byte[], byte[]>> entries = List.copyOf(content.entrySet());
            byte[] leaf = node(entries, true, 0);
            boolean inline = leaf.length <= pageBytes / 4;
            ByteBuffer header = buffer(HEADER + (inline ? leaf.length : 0));
            header.putLong(inline ? 0 : tree(entries, true)).putLong(0).put(leaf, 0, header.remaining());
            headers.add(Map.entry(name.getBytes(UTF_8), header.array()));
        });
        long root = write(node(headers, true, 1));
        return buffer(2 * pageBytes + pages.size())
                .put(meta(0, 0))
                .put(meta(1, root))
                .put(pages.toByteArray())
                .array();
    }

    byte[] snapshot() throws NoSuchAlgorithmException {
        byte[] database = database();
        return buffer(database.length + 32)
                .put(database)
                .put(MessageDigest.getInstance("SHA-256").digest(database))
                .array();
    }

    /** Pages have four elements, so that few keys make a deep tree. */
    private long tree(List<Map.Entry<byte[], byte[]>> entries, boolean leaves) {
        List<Map.Entry<byte[], byte[]>> parents = new ArrayList<>();
        long page = 0;
        for (int i = 0; i < entries.size(); i += 4) {
            page = write(node(entries.subList(i, Math.min(i + 4, entries.size())), leaves, 0));
            parents.add(
                    Map.entry(entries.get(i).getKey(), buffer(8).putLong(page).array()));
        }
        return parents.size() == 1 ? page : tree(parents, false);
    }

    private byte[] node(List<Map.Entry<byte[], byte[]>> entries, boolean leaf, int flags) {
        ByteBuffer table = buffer(HEADER * (entries.size() + 1));
        table.putLong(0)
                .putShort((short) (leaf ? 2 : 1))
                .putShort((short) entries.size())
                .putInt(0);
        ByteArrayOutputStream data = new ByteArrayOutputStream();
        for (Map.Entry<byte[], byte[]> entry : entries) {
            int offset = table.remaining() + data.size();
            data.writeBytes(entry.getKey());
            if (leaf) {
                table.putInt(flags).putInt(offset).putInt(entry.getKey().length).putInt(entry.getValue().length);
                data.writeBytes(entry.getValue());
            } else {
                table.putInt(offset).putInt(entry.getKey().length).put(entry.getValue());
            }
        }
        return buffer(table.capacity() + data.size())
                .put(table.array())
                .put(data.toByteArray())
                .array();
    }

    private long write(byte[] node) {
        long id = 2L + pages.size() / pageBytes;
        int overflow = (node.length - 1) / pageBytes;
        pages.writeBytes(buffer((overflow + 1) * pageBytes)
                .put(node)
                .putLong(0, id)
                .putInt(12, overflow)
                .array());
        return id;
    }

    private byte[] meta(long id, long root) {
        ByteBuffer page = buffer(pageBytes).putLong(id).putShort((short) 4).position(HEADER);
        page.putInt(0xED0CDAED)
                .putInt(2)
                .putInt(pageBytes)
                .putInt(0)
                .putLong(root)
                .putLong(0)
                .putLong(-1);
        page.putLong(2L + pages.size() / pageBytes).putLong(id);
        sealMeta(page, 0);
        return page.array();
    }

    /** Sets the checksum of the meta page at this offset. */
    static void sealMeta(ByteBuffer file, int offset) {
        long hash = 0xcbf29ce484222325L;
        for (int i = HEADER; i < HEADER + 56; i++) {
            hash = (hash ^ (file.get(offset + i) & 0xff)) * 0x100000001b3L;
        }
        file.putLong(offset + HEADER + 56, hash);
    }

    private ByteBuffer buffer(int bytes) {
        return ByteBuffer.allocate(bytes).order(order);
    }
}

package dev.rollcall.storage.etcd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the top-level buckets of a bbolt file in the order of their keys. The file is untrusted: every offset is checked, and
 * a walk reads no byte twice. Source: bbolt v1.5, {@code internal/common}.
 *
 * <pre>
 * page     id (8), type (2), number of elements (2), number of further pages (4), elements, their keys and values
 * meta     magic (4), version (4), page size (4), flags (4), root bucket (16), freelist (8), pages (8), transaction (8), FNV-1a (8)
 * branch   element: offset of the key from the element (4), its size (4), child page (8)
 * leaf     element: flags (4), offset of the key from the element (4), its size (4), size of the value (4)
 * bucket   root page (8), sequence (8). If the root is 0, a leaf page follows
 * </pre>
 *
 * Numbers have the byte order of the machine that wrote the file.
 */
final class BoltFile implements AutoCloseable {
    /** Bytes at the start of a file that {@link #hasMagic} needs. */
    static final int MAGIC_END = 20;

    private static final int MAGIC = 0xED0CDAED;
    private static final int VERSION = 2;
    /** Size of a page header, of an element and of a bucket header. */
    private static final int HEADER_BYTES = 16;

    private static final int META_BYTES = 64;
    private static final int BRANCH = 1;
    private static final int LEAF = 2;
    private static final int BUCKET_FLAG = 1;
    private static final int KEY_BYTES_MAX = 32_768;
    /** Holds the largest table of elements. */
    private static final int READ_BYTES = 1 << 20;
    /** Far above the depth of any tree, whose branches have at least two children. */
    private static final int DEPTH_MAX = 48;

    private static final int BUCKETS_MAX = 100;
    /** Above the largest request of a member. */
    private static final int VALUE_BYTES_MAX = 128 << 20;
    /** Number of copies of a value that can be in the heap while it is converted, with a margin. */
    private static final int VALUE_COPIES = 6;

    /** Receives the entries of a bucket. */
    @FunctionalInterface
    interface Visitor {
        void visit(byte[] key, byte[] value) throws IOException;
    }

    private record Meta(int pageBytes, long root, long pages, long transaction) {}

    private final Path path;
    private final FileChannel channel;
    private final ByteOrder order;
    private final Meta meta;
    private final Map<String, byte[]> buckets = new LinkedHashMap<>();

    private BoltFile(Path path, FileChannel channel) throws IOException {
        this.path = path;
        this.channel = channel;
        order = ByteBuffer.wrap(read(HEADER_BYTES, Integer.BYTES)).getInt() == MAGIC
                ? ByteOrder.BIG_ENDIAN
                : ByteOrder.LITTLE_ENDIAN;
        Meta first = readMeta(0);
        Meta second = readMeta(first.pageBytes);
        meta = Long.compareUnsigned(second.transaction, first.transaction) > 0 ? second : first;
        if (channel.size() < sizeBytes()) {
            throw truncated(sizeBytes());
        }
        new Walk(BUCKET_FLAG, this::addBucket).node(page(meta.root), 0);
    }

    /** Whether a file that begins with these bytes is a bbolt file. */
    static boolean hasMagic(byte[] head) {
        int magic = head.length < MAGIC_END ? 0 : ByteBuffer.wrap(head).getInt(HEADER_BYTES);
        return magic == MAGIC || magic == Integer.reverseBytes(MAGIC);
    }

    /** Opens a file. The messages of all exceptions name it. */
    static BoltFile open(Path path) throws IOException {
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
        try {
            return new BoltFile(path, channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** Unlike bbolt, this does not fall back to the other meta page, which can lack the last writes. */
    private Meta readMeta(long offset) throws IOException {
        ByteBuffer page = wrap(read(offset + HEADER_BYTES, META_BYTES));
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < META_BYTES - Long.BYTES; i++) {
            hash = (hash ^ (page.get(i) & 0xff)) * 0x100000001b3L;
        }
        if (page.getInt(0) == MAGIC && page.getInt(4) > VERSION) {
            throw new IOException(path + " has format " + page.getInt(4) + " of bbolt, this version knows format "
                    + VERSION + ": use a newer version");
        }
        if (page.getInt(0) != MAGIC || page.getInt(4) != VERSION || page.getLong(56) != hash) {
            throw damaged("the meta page at byte " + offset + " has a bad checksum");
        }
        Meta found = new Meta(page.getInt(8), page.getLong(16), page.getLong(40), page.getLong(48));
        if (found.pageBytes < 512 || found.pages < 2 || found.pages > Integer.MAX_VALUE) {
            throw damaged("it claims " + found.pages + " pages of " + found.pageBytes + " bytes");
        }
        return found;
    }

    private void addBucket(byte[] name, byte[] header) throws IOException {
        if (buckets.size() == BUCKETS_MAX) {
            throw new IOException(path + " is not a snapshot of etcd: it has more than " + BUCKETS_MAX + " buckets");
        }
        if (header.length < HEADER_BYTES || header.length > meta.pageBytes) {
            throw damaged("a bucket has a header of " + header.length + " bytes");
        }
        buckets.put(new String(name, StandardCharsets.ISO_8859_1), header);
    }

    Path path() {
        return path;
    }

    /** Size of all pages. The file can be longer. */
    long sizeBytes() {
        return meta.pages * meta.pageBytes;
    }

    long fileBytes() throws IOException {
        return channel.size();
    }

    /** Names of the buckets in order, with one character for each byte. */
    Iterable<String> buckets() {
        return buckets.keySet();
    }

    boolean has(String bucket) {
        return buckets.containsKey(bucket);
    }

    /** Passes each entry of a bucket to the visitor. A bucket that does not exist is empty. */
    void forEach(String bucket, Visitor visitor) throws IOException {
        byte[] header = buckets.get(bucket);
        if (header != null) {
            long root = wrap(header).getLong(0);
            byte[] inline = Arrays.copyOfRange(header, HEADER_BYTES, header.length);
            new Walk(0, visitor).node(root == 0 ? new Node(0, 0, inline.length, wrap(inline)) : page(root), 0);
        }
    }

    /**
     * A page with its overflow pages, or the page of an inline bucket.
     *
     * @param id first page; 0 if it is inline
     * @param head its first bytes, with all elements
     */
    private record Node(int id, int pages, long sizeBytes, ByteBuffer head) {}

    private Node page(long id) throws IOException {
        if (id < 2 || id >= meta.pages) {
            throw damaged("it refers to page " + Long.toUnsignedString(id) + " of " + meta.pages);
        }
        ByteBuffer head = wrap(read(id * meta.pageBytes, Math.min(meta.pageBytes, READ_BYTES)));
        long pages = unsigned(head, 12) + 1;
        if (head.getLong(0) != id || pages > meta.pages - id) {
            throw damaged("page " + id + " has a bad header");
        }
        long size = pages * meta.pageBytes;
        if (pages > 1) {
            head = wrap(read(id * meta.pageBytes, (int) Math.min(size, READ_BYTES)));
        }
        return new Node((int) id, (int) pages, size, head);
    }

    /** One pass over a tree. */
    private final class Walk {
        private final int flags;
        private final Visitor visitor;
        private final BitSet visited = new BitSet();
        private byte @Nullable [] lastKey;

        /** @param flags what all entries must have */
        Walk(int flags, Visitor visitor) {
            this.flags = flags;
            this.visitor = visitor;
        }

        void node(Node node, int depth) throws IOException {
            if (depth > DEPTH_MAX || !visited.get(node.id, node.id + node.pages).isEmpty()) {
                throw invalid(node, "is used twice, or nested too deeply");
            }
            visited.set(node.id, node.id + node.pages);
            ByteBuffer head = node.head;
            int type = node.sizeBytes < HEADER_BYTES ? 0 : head.getShort(8);
            if (type != LEAF && (type != BRANCH || node.id == 0)) {
                throw invalid(node, "is neither a branch nor a leaf");
            }
            int count = Short.toUnsignedInt(head.getShort(10));
            long next = HEADER_BYTES * (count + 1L);
            if (next > node.sizeBytes || (count == 0 && type == BRANCH)) {
                throw invalid(node, "claims " + count + " elements");
            }
            for (int at = HEADER_BYTES; at <= count * HEADER_BYTES; at += HEADER_BYTES) {
                int fields = type == LEAF ? at + 4 : at;
                long keyBytes = unsigned(head, fields + 4);
                long valueBytes = type == LEAF ? unsigned(head, at + 12) : 0;
                // bbolt leaves no gaps between keys and values.
                if (at + unsigned(head, fields) != next
                        || keyBytes > KEY_BYTES_MAX
                        || next + keyBytes + valueBytes > node.sizeBytes
                        || (type == LEAF && head.getInt(at) != flags)) {
                    throw invalid(node, "has an invalid element");
                }
                if (type == LEAF) {
                    entry(node, bytes(node, next, keyBytes), bytes(node, next + keyBytes, valueBytes));
                } else {
                    node(page(head.getLong(at + 8)), depth + 1);
                }
                next += keyBytes + valueBytes;
            }
        }

        private void entry(Node node, byte[] key, byte[] value) throws IOException {
            if (lastKey != null && Arrays.compareUnsigned(lastKey, key) >= 0) {
                throw invalid(node, "has keys out of order");
            }
            lastKey = key;
            visitor.visit(key, value);
        }
    }

    private byte[] bytes(Node node, long offset, long length) throws IOException {
        if (offset + length <= node.head.capacity()) {
            byte[] bytes = new byte[(int) length];
            node.head.get((int) offset, bytes);
            return bytes;
        }
        if (length > VALUE_BYTES_MAX) {
            throw new IOException(path + " has a value of " + length + " bytes, above the limit of " + VALUE_BYTES_MAX
                    + ": delete its key in etcd, compact, and save another snapshot");
        }
        if (length * VALUE_COPIES > Runtime.getRuntime().maxMemory()) {
            throw new IOException(path + " has a value of " + length + " bytes, too large for this heap: set"
                    + " ROLLCALL_JAVA_OPTS=-Xmx" + (((length * (VALUE_COPIES + 1)) >> 20) + 1) + "m");
        }
        return read((long) node.id * meta.pageBytes + offset, (int) length);
    }

    /** Reads exactly these bytes of the file. */
    byte[] read(long offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        while (buffer.position() < length) {
            // The JDK keeps a direct buffer as large as the largest read.
            buffer.limit(Math.min(length, buffer.position() + READ_BYTES));
            if (channel.read(buffer, offset + buffer.position()) < 0) {
                throw truncated(offset + length);
            }
        }
        return buffer.array();
    }

    private ByteBuffer wrap(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(order);
    }

    private static long unsigned(ByteBuffer buffer, int offset) {
        return Integer.toUnsignedLong(buffer.getInt(offset));
    }

    private IOException invalid(Node node, String problem) {
        return damaged((node.id == 0 ? "an inline bucket " : "page " + node.id + " ") + problem);
    }

    IOException damaged(String problem) {
        return new IOException(path + " is damaged: " + problem + "; use another copy or an earlier snapshot");
    }

    IOException truncated(long neededBytes) throws IOException {
        return new IOException(path + " is truncated: it has " + channel.size() + " of at least " + neededBytes
                + " bytes; copy or save it again");
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}

package dev.rollcall.storage.mvcc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.ResponseOp;
import dev.rollcall.storage.api.TxnResponse;
import java.lang.ref.SoftReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a {@link DeferredResponse} in parts, with the same bytes as protobuf. Its size is known first, because the
 * index has the size of each value. Its revision stays readable until it is closed. One thread at a time.
 */
public final class ResponseEncoder implements AutoCloseable {
    /** Upper estimate of the memory of a piece. */
    private static final int PIECE_BYTES = 256;

    private static final byte[] NOTHING = {};

    /** Encoded fields, followed by keys. {@code field} returns a response that has only one key. */
    private record Piece(byte[] head, Function<KeyValue, MessageLite> field, RangeQuery.@Nullable Selection keys) {
        Piece(byte[] head) {
            this(head, kv -> kv, null);
        }

        long bytes() {
            return head.length + (keys == null ? 0 : keys.bytes());
        }
    }

    private final KvContent content;
    private final long pinned;
    private final ResponseSizeCheck sizeCheck;
    private final Deque<DeferredResponse.Range> ranges;
    private final Deque<Piece> pieces = new ArrayDeque<>();
    private int operations;
    private long size;
    private long heldBytes;
    private long remaining;
    private boolean closed;

    private Piece piece = new Piece(NOTHING);
    private Iterator<RangeQuery.Match> revisions = Collections.emptyIterator();

    /** The key that is being encoded; null for the head of the piece. */
    private RangeQuery.@Nullable Match current;

    private int offset;

    /** The encoding of {@link #current} between two parts. It is read again if many slow clients fill the heap. */
    private SoftReference<byte[]> unfinished = new SoftReference<>(NOTHING);

    private ResponseEncoder(KvContent content, DeferredResponse response, ResponseSizeCheck sizeCheck) {
        this.content = content;
        this.sizeCheck = sizeCheck;
        this.ranges = new ArrayDeque<>(response.ranges());
        this.pinned =
                ranges.stream().mapToLong(DeferredResponse.Range::pinned).min().orElse(response.revision());
    }

    /** See {@link KvStore#open}. */
    static @Nullable ResponseEncoder open(
            KvContent content, DeferredResponse response, ResponseHeader header, ResponseSizeCheck sizeCheck) {
        ResponseEncoder encoder = new ResponseEncoder(content, response, sizeCheck);
        content.pins.add(encoder.pinned);
        boolean opened = false;
        try {
            if (encoder.isCompacted()) {
                return null;
            }
            // The header is the same field in every response.
            encoder.pieces.add(new Piece(
                    RangeResponse.newBuilder().setHeader(header).build().toByteArray()));
            encoder.pieces.addAll(encoder.plan(response.outline()));
            encoder.size = encoder.pieces.stream().mapToLong(Piece::bytes).sum();
            encoder.remaining = encoder.size;
            opened = true;
            return encoder;
        } finally {
            if (!opened) {
                encoder.close();
            }
        }
    }

    private List<Piece> plan(MessageLite outline) {
        heldBytes += PIECE_BYTES;
        if (outline instanceof TxnResponse txn) {
            return plan(txn);
        }
        RangeQuery.Selection keys = select();
        Piece body = new Piece(outline.toByteArray(), keyField(outline), keys);
        if (outline instanceof PutResponse || outline instanceof DeleteRangeResponse) {
            return List.of(body);
        }
        if (!(outline instanceof RangeResponse) || keys == null) {
            throw new IllegalStateException("operation " + operations + " of a deferred response has no range");
        }
        RangeResponse tail = RangeResponse.newBuilder()
                .setMore(keys.more())
                .setCount(keys.count())
                .build();
        return List.of(body, new Piece(tail.toByteArray()));
    }

    private static Function<KeyValue, MessageLite> keyField(MessageLite outline) {
        if (outline instanceof PutResponse) {
            return kv -> PutResponse.newBuilder().setPrevKv(kv).build();
        }
        return outline instanceof DeleteRangeResponse
                ? kv -> DeleteRangeResponse.newBuilder().addPrevKvs(kv).build()
                : kv -> RangeResponse.newBuilder().addKvs(kv).build();
    }

    private List<Piece> plan(TxnResponse txn) {
        List<Piece> all = new ArrayList<>();
        all.add(new Piece(txn.toBuilder().clearResponses().build().toByteArray()));
        for (ResponseOp op : txn.getResponsesList()) {
            List<Piece> inner = plan(
                    switch (op.getResponseCase()) {
                        case RESPONSE_RANGE -> op.getResponseRange();
                        case RESPONSE_PUT -> op.getResponsePut();
                        case RESPONSE_DELETE_RANGE -> op.getResponseDeleteRange();
                        case RESPONSE_TXN, RESPONSE_NOT_SET -> op.getResponseTxn();
                    });
            long bytes = inner.stream().mapToLong(Piece::bytes).sum();
            byte[] operation = prefix(op.getResponseCase().getNumber(), bytes);
            all.add(new Piece(prefix(TxnResponse.RESPONSES_FIELD_NUMBER, operation.length + bytes)));
            all.add(new Piece(operation));
            all.addAll(inner);
        }
        return all;
    }

    /** The keys of the next operation; null if it has none. */
    private RangeQuery.@Nullable Selection select() {
        int operation = operations++;
        if (ranges.isEmpty() || ranges.getFirst().operation() != operation) {
            return null;
        }
        DeferredResponse.Range range = ranges.removeFirst();
        sizeCheck.add(PIECE_BYTES);
        RangeQuery.Selection keys = new RangeQuery(content, range.request(), null, sizeCheck).select(range.endRow());
        heldBytes += (long) keys.listed() * Long.BYTES;
        return keys;
    }

    /** Tag and length of a field. */
    private static byte[] prefix(int field, long length) {
        byte[] bytes = new byte[1 + CodedOutputStream.computeUInt64SizeNoTag(length)];
        bytes[0] = (byte) ((field << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED);
        for (int i = 1; i < bytes.length; i++) {
            bytes[i] = (byte) (((length >>> (7 * (i - 1))) & 0x7f) | (i + 1 < bytes.length ? 0x80 : 0));
        }
        return bytes;
    }

    /** Makes the response a field of another message, whose other fields are given. Call it before {@link #read}. */
    public ResponseEncoder nestIn(MessageLite outer, int field) {
        pieces.addFirst(new Piece(prefix(field, size)));
        pieces.addFirst(new Piece(outer.toByteArray()));
        size = pieces.stream().mapToLong(Piece::bytes).sum();
        remaining = size;
        return this;
    }

    /** Size of the whole message. */
    public long size() {
        return size;
    }

    /** Memory that this object needs until it is closed. */
    public long heldBytes() {
        return heldBytes;
    }

    /** Whether the store is compacted beyond this response, which then delays the deletion. Any thread. */
    public boolean isCompacted() {
        return content.compactRevision() > pinned;
    }

    /**
     * Encodes the next bytes, fewer only at the end. Blocks on disk reads. Values enter the cache only if the message is
     * read at once.
     *
     * @throws StateReplacedException if a snapshot has replaced the store
     */
    public byte[] read(int maxBytes) {
        if (closed) {
            throw new IllegalStateException("the response is closed");
        }
        boolean whole = size <= maxBytes;
        byte[] part = new byte[(int) Math.min(maxBytes, remaining)];
        byte[] kept = unfinished.get();
        unfinished.clear();
        byte[] unit = kept != null ? kept : encodeCurrent(whole);
        for (int filled = 0; filled < part.length; ) {
            if (offset == unit.length) {
                advance();
                unit = encodeCurrent(whole);
            }
            int bytes = Math.min(unit.length - offset, part.length - filled);
            System.arraycopy(unit, offset, part, filled, bytes);
            offset += bytes;
            filled += bytes;
        }
        unfinished = new SoftReference<>(unit);
        remaining -= part.length;
        return part;
    }

    private void advance() {
        offset = 0;
        if (revisions.hasNext()) {
            current = revisions.next();
            return;
        }
        current = null;
        piece = pieces.removeFirst();
        RangeQuery.Selection keys = piece.keys();
        revisions = keys == null ? Collections.emptyIterator() : keys.matches().iterator();
    }

    private byte[] encodeCurrent(boolean cache) {
        RangeQuery.Match match = current;
        RangeQuery.Selection keys = piece.keys();
        if (match == null || keys == null) {
            return piece.head();
        }
        byte[] value = keys.keysOnly() ? ValueCache.EMPTY : content.values.getPinned(match.revision(), cache);
        byte[] bytes = piece.field().apply(match.message(value)).toByteArray();
        if (bytes.length != match.fieldBytes(keys.keysOnly())) {
            throw new IllegalStateException("row " + match.revision().rowId() + " does not have its computed size");
        }
        return bytes;
    }

    /** Releases the revision and the memory. May be called again, but not during a {@link #read}. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            content.pins.remove(pinned);
            pieces.clear();
            piece = new Piece(NOTHING);
            revisions = Collections.emptyIterator();
            unfinished.clear();
        }
    }
}

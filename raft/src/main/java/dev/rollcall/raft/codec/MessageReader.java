package dev.rollcall.raft.codec;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.SnapshotMeta;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Decodes one message from untrusted bytes: every length, count and value is validated. */
final class MessageReader {
    private final ByteBuffer in;

    MessageReader(ByteBuffer in) {
        this.in = in;
    }

    Message read() throws CodecException {
        try {
            Message message = message();
            if (in.hasRemaining()) {
                throw new CodecException(in.remaining() + " unexpected bytes after the message");
            }
            return message;
        } catch (BufferUnderflowException e) {
            CodecException cut = new CodecException("message is truncated");
            cut.initCause(e);
            throw cut;
        }
    }

    private Message message() throws CodecException {
        byte version = in.get();
        if (version != MessageCodec.VERSION) {
            throw new CodecException("unsupported message format " + version + ", expected " + MessageCodec.VERSION);
        }
        byte type = in.get();
        long from = in.getLong();
        long to = in.getLong();
        long term = term();
        return switch (type) {
            case MessageType.PRE_VOTE_REQUEST ->
                new Message.PreVoteRequest(from, to, term, in.getLong(), index(), term(), index(), term());
            case MessageType.PRE_VOTE_RESPONSE ->
                new Message.PreVoteResponse(from, to, term, in.getLong(), flag(), index(), term());
            case MessageType.VOTE_REQUEST -> new Message.VoteRequest(from, to, term, index(), term(), flag());
            case MessageType.VOTE_RESPONSE -> new Message.VoteResponse(from, to, term, flag());
            case MessageType.APPEND_REQUEST -> append(from, to, term);
            case MessageType.APPEND_RESPONSE ->
                new Message.AppendResponse(from, to, term, flag(), index(), index(), term());
            case MessageType.HEARTBEAT_REQUEST ->
                new Message.HeartbeatRequest(from, to, term, index(), nonNegative("round"));
            case MessageType.HEARTBEAT_RESPONSE -> new Message.HeartbeatResponse(from, to, term, nonNegative("round"));
            case MessageType.TIMEOUT_NOW -> new Message.TimeoutNow(from, to, term);
            case MessageType.READ_INDEX_REQUEST -> new Message.ReadIndexRequest(from, to, term, in.getLong());
            case MessageType.READ_INDEX_RESPONSE ->
                new Message.ReadIndexResponse(from, to, term, in.getLong(), index());
            case MessageType.SNAPSHOT_OFFER -> new Message.SnapshotOffer(from, to, term, snapshot(term));
            case MessageType.SNAPSHOT_CHUNK ->
                new Message.SnapshotChunk(from, to, term, index(), in.getLong(), nonNegative("offset"), bytes("chunk"));
            case MessageType.SNAPSHOT_RESPONSE ->
                new Message.SnapshotResponse(from, to, term, index(), in.getLong(), nonNegative("offset"), flag());
            case MessageType.COMMIT_NOTICE -> new Message.CommitNotice(from, to, term, index());
            default -> throw new CodecException("unknown message type " + type);
        };
    }

    private SnapshotMeta snapshot(long messageTerm) throws CodecException {
        long index = index();
        long term = term();
        long size = nonNegative("size");
        long checksum = in.getLong();
        if (index == 0 || term > messageTerm) {
            throw new CodecException(
                    "invalid snapshot in a message of term " + messageTerm + ": index " + index + ", term " + term);
        }
        NavigableSet<Long> voters = ids();
        NavigableSet<Long> outgoing = ids();
        NavigableSet<Long> learners = ids();
        for (long id : learners) {
            if (voters.contains(id)) {
                throw new CodecException("member " + id + " is both a voter and a learner");
            }
        }
        return new SnapshotMeta(index, term, new Membership(voters, outgoing, learners), size, checksum);
    }

    private NavigableSet<Long> ids() throws CodecException {
        int count = in.getInt();
        if (count < 0 || count > in.remaining() / Long.BYTES) {
            throw new CodecException(count + " members do not fit into " + in.remaining() + " bytes");
        }
        TreeSet<Long> ids = new TreeSet<>();
        for (int i = 0; i < count; i++) {
            long id = in.getLong();
            if (id == 0 || (!ids.isEmpty() && id <= ids.last())) {
                throw new CodecException("member IDs are not sorted at " + id);
            }
            ids.add(id);
        }
        return ids;
    }

    private byte[] bytes(String what) throws CodecException {
        int length = in.getInt();
        if (length < 0 || length > in.remaining()) {
            throw new CodecException(what + " of " + length + " bytes does not fit into " + in.remaining() + " bytes");
        }
        byte[] data = new byte[length];
        in.get(data);
        return data;
    }

    private Message append(long from, long to, long term) throws CodecException {
        long prevIndex = index();
        long prevTerm = term();
        long commit = index();
        int count = in.getInt();
        // Each entry has at least a header. This check rejects impossible counts before memory is allocated.
        if (count < 0 || count > in.remaining() / MessageWriter.ENTRY_HEADER_BYTES) {
            throw new CodecException(count + " entries do not fit into " + in.remaining() + " bytes");
        }
        if (prevIndex > Long.MAX_VALUE - count - 1) {
            throw new CodecException("invalid previous index " + prevIndex);
        }
        List<Entry> entries = new ArrayList<>(count);
        long lastTerm = prevTerm;
        for (int i = 0; i < count; i++) {
            Entry entry = new Entry(prevIndex + 1 + i, term(), kind(in.get()), bytes("entry"));
            if (entry.term() < lastTerm || entry.term() > term) {
                throw new CodecException(
                        "entry of term " + entry.term() + " after term " + lastTerm + " in a message of term " + term);
            }
            lastTerm = entry.term();
            entries.add(entry);
        }
        return new Message.AppendRequest(from, to, term, prevIndex, prevTerm, commit, List.copyOf(entries));
    }

    private static EntryKind kind(byte code) throws CodecException {
        for (EntryKind kind : EntryKind.values()) {
            if (kind.code() == code) {
                return kind;
            }
        }
        throw new CodecException("unknown entry kind " + code);
    }

    private long index() throws CodecException {
        return nonNegative("index");
    }

    private long term() throws CodecException {
        return nonNegative("term");
    }

    private long nonNegative(String what) throws CodecException {
        long value = in.getLong();
        if (value < 0) {
            throw new CodecException("negative " + what + ": " + value);
        }
        return value;
    }

    private boolean flag() throws CodecException {
        byte value = in.get();
        if (value != 0 && value != 1) {
            throw new CodecException("invalid boolean " + value);
        }
        return value == 1;
    }
}

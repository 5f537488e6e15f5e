package dev.rollcall.agent.store.peer;

import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Description of a cluster, for a member that wants to join it.
 *
 * @param clusterId the cluster's id
 * @param confirmed whether a quorum confirmed that {@code members} contains every change acknowledged before the
 *     request
 * @param firstMembers the initial members, which no log entry adds
 * @param members the current members
 * @param directories ids of the data directories by member, as far as the sender knows them. Without them a new member
 *     would accept a member that has lost its directory.
 */
public record ClusterInfo(
        long clusterId,
        boolean confirmed,
        List<MemberRow> firstMembers,
        List<MemberRow> members,
        Map<Long, UUID> directories) {
    private static final int FORMAT = 1;
    private static final int ROW_BYTES_MIN = 8 + 4 + 1 + 4 + 4;

    public byte[] encode() {
        Buffer out =
                Buffer.buffer().appendByte((byte) FORMAT).appendLong(clusterId).appendByte((byte) (confirmed ? 1 : 0));
        appendRows(out, firstMembers);
        appendRows(out, members);
        out.appendInt(directories.size());
        directories.forEach((member, directory) -> out.appendLong(member)
                .appendLong(directory.getMostSignificantBits())
                .appendLong(directory.getLeastSignificantBits()));
        return out.getBytes();
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @throws IllegalArgumentException if the format is unknown or the data is damaged
     */
    public static ClusterInfo decode(Buffer bytes) {
        PayloadReader in = new PayloadReader(bytes, 0);
        int format = in.readByte();
        if (format != FORMAT) {
            throw new IllegalArgumentException("cluster info in format " + format + ", this version reads format "
                    + FORMAT + ": run the same version on both members");
        }
        long clusterId = in.readLong();
        boolean confirmed = in.readByte() == 1;
        List<MemberRow> first = readRows(in);
        List<MemberRow> members = readRows(in);
        Map<Long, UUID> directories = new TreeMap<>();
        for (int n = in.readCount(3 * Long.BYTES); n > 0; n--) {
            directories.put(in.readLong(), new UUID(in.readLong(), in.readLong()));
        }
        return new ClusterInfo(clusterId, confirmed, first, members, directories);
    }

    private static void appendRows(Buffer out, List<MemberRow> rows) {
        out.appendInt(rows.size());
        for (MemberRow row : rows) {
            out.appendLong(row.id());
            PayloadReader.appendString(out, row.name());
            out.appendByte((byte) row.role().code());
            PayloadReader.appendStrings(out, row.peerUrls());
            PayloadReader.appendStrings(out, row.clientUrls());
        }
    }

    private static List<MemberRow> readRows(PayloadReader in) {
        List<MemberRow> rows = new ArrayList<>();
        for (int n = in.readCount(ROW_BYTES_MIN); n > 0; n--) {
            rows.add(new MemberRow(
                    in.readLong(), in.readString(), MemberRole.of(in.readByte()), in.readStrings(), in.readStrings()));
        }
        return List.copyOf(rows);
    }
}

package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The small tables of {@code log.db}: the directory id of each peer, the initial members, and whether this member was
 * removed. Methods do not commit.
 */
final class LogMetadata {
    private final SqliteFile file;

    LogMetadata(SqliteFile file) throws SQLException {
        this.file = file;
        if (file.number("PRAGMA user_version") < LogFile.FORMAT.version()) {
            for (String table : LogFile.TABLES_OF_2) {
                file.execute(table);
            }
            file.execute("PRAGMA user_version=" + LogFile.FORMAT.version());
        }
    }

    void bindPeer(long member, UUID directory) throws SQLException {
        file.update("INSERT OR REPLACE INTO peer(member, directory_id) VALUES(?, ?)", member, directory.toString());
    }

    Map<Long, UUID> peers() throws SQLException {
        Map<Long, UUID> peers = new TreeMap<>();
        try (ResultSet row = file.query("SELECT member, directory_id FROM peer")) {
            while (row.next()) {
                peers.put(row.getLong(1), UUID.fromString(row.getString(2)));
            }
        } catch (IllegalArgumentException e) {
            throw new DamagedFileException(file.path(), "the directory id of a peer is invalid", e);
        }
        return peers;
    }

    void initialMembers(List<MemberRow> members) throws SQLException {
        file.execute("DELETE FROM first_member");
        for (MemberRow member : members) {
            String urls = StateRows.lines(member.peerUrls());
            file.putChecked("INSERT INTO first_member(id, peer_urls, crc) VALUES(?, ?, ?)", member.id(), urls);
        }
    }

    /** The initial members; empty in a directory of format 1. */
    List<MemberRow> initialMembers() throws SQLException {
        return file.all("SELECT id, peer_urls, crc FROM first_member ORDER BY id", row -> {
            long id = row.getLong(1);
            List<String> urls = StateRows.urls(row.getString(2));
            file.verify(row, "initial member " + id, id, StateRows.lines(urls));
            return new MemberRow(id, "", MemberRole.VOTER, urls, List.of());
        });
    }

    void markRemoved() throws SQLException {
        file.execute("INSERT OR REPLACE INTO retired(id) VALUES(1)");
    }

    boolean isRemoved() throws SQLException {
        return file.number("SELECT EXISTS(SELECT 1 FROM retired)") != 0;
    }
}

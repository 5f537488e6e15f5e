package dev.rollcall.storage.sqlite;

import java.util.Arrays;

/** The small tables of the state file and their statements. Each row ends with the checksum of its other columns. */
enum StateTable {
    LEASE(2, "lease", 1, "id", "ttl_seconds", "grant_index"),
    ALARM(3, "alarm", 2, "member", "type"),
    MEMBER(4, "member", 1, "id", "name", "role", "peer_urls", "client_urls"),
    AUTH(5, "auth", 2, "kind", "name", "data");

    /** Identifies the table in the {@link RowCountChecksum}. Part of the file format. */
    final int number;

    /** How many of the first columns are the primary key. */
    final int keyColumns;

    final String put;
    final String delete;
    final String selectCrc;
    final String selectAll;

    StateTable(int number, String table, int keyColumns, String... columns) {
        this.number = number;
        this.keyColumns = keyColumns;
        String[] key = Arrays.copyOf(columns, keyColumns);
        String all = String.join(", ", columns) + ", crc";
        String oneRow = " FROM " + table + " WHERE " + String.join(" = ? AND ", key) + " = ?";
        put = "INSERT OR REPLACE INTO " + table + "(" + all + ") VALUES(" + "?, ".repeat(columns.length) + "?)";
        delete = "DELETE" + oneRow;
        selectCrc = "SELECT crc" + oneRow;
        selectAll = "SELECT " + all + " FROM " + table + " ORDER BY " + String.join(", ", key);
    }
}

package dev.rollcall.raft.driver;

import java.util.HexFormat;

/**
 * Identity of a data directory: 128 random bits, generated when the directory is created. A member with a different
 * directory ID has lost its log and its vote, so it must not act as the original member.
 */
public record DirectoryId(long high, long low) {
    /** Returns the ID in UUID notation. */
    @Override
    public String toString() {
        String digits = HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
        return digits.replaceFirst("(.{8})(.{4})(.{4})(.{4})", "$1-$2-$3-$4-");
    }
}

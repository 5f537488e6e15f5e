package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.Checksum;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Checksums of state file rows over all columns, and the text format of URL lists. SQLite itself detects hardly any
 * flipped bit in a value, and none in a row id. Not thread-safe.
 */
final class StateRows {
    private final Checksum checksum = new Checksum();

    long crc(LeaseRow row) {
        return checksum.start()
                .add(row.id())
                .add(row.ttlSeconds())
                .add(row.grantIndex())
                .value();
    }

    long crc(AlarmRow row) {
        return checksum.start().add(row.memberId()).add(row.type()).value();
    }

    long crc(MemberRow row) {
        return checksum.start()
                .add(row.id())
                .add(row.name())
                .add(row.role().code())
                .add(lines(row.peerUrls()))
                .add(lines(row.clientUrls()))
                .value();
    }

    long crc(AuthRow.Kind kind, String name, byte[] data) {
        return checksum.start().add(kind.code()).add(name).add(data).value();
    }

    long crc(StateMeta meta) {
        return checksum.start()
                .add(meta.applied())
                .add(meta.term())
                .add(meta.revision())
                .add(meta.compactScheduled())
                .add(meta.compactFinished())
                .value();
    }

    /** One URL in each line, with a line feed after each. */
    static String lines(List<String> urls) {
        return urls.stream()
                .map(url -> url.replace("\\", "\\\\").replace("\n", "\\n") + "\n")
                .collect(Collectors.joining());
    }

    static List<String> urls(String lines) {
        List<String> urls = new ArrayList<>();
        StringBuilder url = new StringBuilder();
        for (int i = 0; i < lines.length(); i++) {
            char c = lines.charAt(i);
            if (c == '\n') {
                urls.add(url.toString());
                url.setLength(0);
            } else if (c == '\\' && i + 1 < lines.length()) {
                i++;
                url.append(lines.charAt(i) == 'n' ? '\n' : lines.charAt(i));
            } else {
                url.append(c);
            }
        }
        return List.copyOf(urls);
    }
}

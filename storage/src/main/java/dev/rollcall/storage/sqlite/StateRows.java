package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The columns of state file rows, and the text format of URL lists. A checksum covers all columns, because SQLite itself
 * detects hardly any flipped bit in a value, and none in a row id.
 */
final class StateRows {
    private StateRows() {}

    static Object[] columns(LeaseRow row) {
        return new Object[] {row.id(), row.ttlSeconds(), row.grantIndex()};
    }

    static Object[] columns(AlarmRow row) {
        return new Object[] {row.memberId(), row.type()};
    }

    static Object[] columns(MemberRow row) {
        return new Object[] {row.id(), row.name(), row.role().code(), lines(row.peerUrls()), lines(row.clientUrls())};
    }

    static Object[] columns(StateMeta row) {
        return new Object[] {row.applied(), row.term(), row.revision(), row.compactScheduled(), row.compactFinished()};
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

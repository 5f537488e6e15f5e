package dev.rollcall.storage.apply;

import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.List;
import java.util.function.Consumer;

/** The content of a state file, read at start. */
public interface StateImage {
    StateMeta meta();

    List<LeaseRow> leases();

    List<AlarmRow> alarms();

    List<MemberRow> members();

    List<AuthRow> auth();

    /** Passes every row in the order of row ids. The state keeps only the size of a value, and loads it on demand. */
    void forEachRow(Consumer<KvRow> consumer);
}

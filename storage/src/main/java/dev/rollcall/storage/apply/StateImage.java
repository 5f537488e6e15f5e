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
public record StateImage(
        StateMeta meta,
        List<LeaseRow> leases,
        List<AlarmRow> alarms,
        List<MemberRow> members,
        List<AuthRow> auth,
        Consumer<Consumer<KvRow>> rows) {
    /** Passes every row in the order of row ids. The state keeps only the size of a value, and loads it on demand. */
    public void forEachRow(Consumer<KvRow> consumer) {
        rows.accept(consumer);
    }

    /** The same content, which shows each row to an observer while it is read. */
    public StateImage observedBy(Consumer<KvRow> observer) {
        return new StateImage(meta, leases, alarms, members, auth, consumer -> forEachRow(observer.andThen(consumer)));
    }
}

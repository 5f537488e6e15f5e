package dev.rollcall.agent.etcd;

import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.List;
import java.util.function.Consumer;

/** The content of an empty state file. */
public class EmptyStateImage implements StateImage {
    @Override
    public StateMeta meta() {
        return StateMeta.EMPTY;
    }

    @Override
    public List<LeaseRow> leases() {
        return List.of();
    }

    @Override
    public List<AlarmRow> alarms() {
        return List.of();
    }

    @Override
    public List<MemberRow> members() {
        return List.of();
    }

    @Override
    public List<AuthRow> auth() {
        return List.of();
    }

    @Override
    public void forEachRow(Consumer<KvRow> consumer) {}
}

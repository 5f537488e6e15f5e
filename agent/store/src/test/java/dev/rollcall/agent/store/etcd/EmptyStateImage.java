package dev.rollcall.agent.store.etcd;

import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.row.StateMeta;
import java.util.List;

/** The content of an empty state file. */
public final class EmptyStateImage {
    public static final StateImage IMAGE =
            new StateImage(StateMeta.EMPTY, List.of(), List.of(), List.of(), List.of(), rows -> {});

    private EmptyStateImage() {}
}

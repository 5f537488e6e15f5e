package dev.rollcall.agent.store.apply;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.IdleMemberInfo;
import dev.rollcall.agent.store.etcd.EmptyStateImage;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.ProgressFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AppliedProgressTest {
    private volatile long leader = 2;

    private final IdleMemberInfo follower = new IdleMemberInfo() {
        @Override
        public SoftState soft() {
            return new SoftState(1, leader, Role.FOLLOWER);
        }

        @Override
        public long appliedIndex() {
            return 5;
        }
    };

    @Test
    void dataHasAnAgeFromItsFirstChange(@TempDir Path path) {
        try (DataDirectory directory = DataDirectory.open(path)) {
            AppliedProgress progress = new AppliedProgress(ProgressFile.open(directory), follower);
            progress.start(
                    listener -> {
                        listener.run();
                        return () -> {};
                    },
                    ReplicatedState.recover(EmptyStateImage.IMAGE, row -> null, StateLimits.DEFAULTS));
            leader = 0;
            progress.stop();
            assertTrue(progress.ageMs().isPresent());
        }
    }
}

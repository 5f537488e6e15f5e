package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.platform.loop.EventLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A point in time that another process can compare with its own. The wall clock can be set back, and the monotonic
 * clock stands still while the host is suspended and starts again at a boot. So the larger of their differences counts.
 *
 * @param boot the kernel's id of the boot to which {@code monotonicMs} belongs; empty if it is unknown
 */
public record SavedTime(long wallMs, String boot, long monotonicMs) {
    /** Returns the id of the current boot; empty on systems other than Linux. Blocks. */
    public static String currentBoot() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
        } catch (IOException unknown) {
            return "";
        }
    }

    public static SavedTime ago(long ageMs, EventLoop clock, String boot) {
        return new SavedTime(clock.currentTimeMillis() - ageMs, boot, clock.monotonicMs() - ageMs);
    }

    /** Returns the milliseconds until a later time; a negative number if the clocks cannot tell. */
    public long msUntil(SavedTime later) {
        long byWallClock = later.wallMs - wallMs;
        boolean sameBoot = !boot.isEmpty() && boot.equals(later.boot);
        return sameBoot ? Math.max(byWallClock, later.monotonicMs - monotonicMs) : byWallClock;
    }
}

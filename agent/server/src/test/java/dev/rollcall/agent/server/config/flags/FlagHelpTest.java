package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class FlagHelpTest {
    /** To regenerate the page, run this test with {@code -Dtest.jvmArgs=-Dflags.write=true}. */
    @Test
    void flagsPageIsUpToDate() throws IOException {
        Path page = Path.of("..", "..", "docs", "reference", "flags.md");
        if (Boolean.getBoolean("flags.write")) {
            Files.writeString(page, FlagsPage.markdown());
        }
        assertEquals(FlagsPage.markdown(), Files.readString(page));
    }

    @Test
    void helpContainsEveryFlag() {
        for (Flag flag : Flag.values()) {
            assertTrue(FlagHelp.text(true).contains("--" + flag.flag() + " "), flag.flag());
            assertNull(EtcdFlags.named(flag.flag()), flag.flag());
        }
    }
}

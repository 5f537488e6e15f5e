package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.GeneratedPage;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FlagHelpTest {
    @Test
    void flagsPageIsUpToDate() throws IOException {
        StringBuilder page = new StringBuilder();
        for (Flag.Section section : Flag.Section.values()) {
            page.append("\n## " + section.title() + "\n\n| Flag | Variable | Default | Meaning |\n|---|---|---|---|\n");
            Stream.of(Flag.values()).filter(flag -> flag.section() == section).forEach(flag -> page.append(row(flag)));
        }
        GeneratedPage.check("flags.md", "flags", page.substring(1));
    }

    private static String row(Flag flag) {
        return "| %s | `ROLLCALL_%s` | %s | %s |\n"
                .formatted(
                        GeneratedPage.code((flag + " " + flag.placeholder()).strip()),
                        flag.environment() + (flag.etcd() ? "`, `ETCD_" + flag.environment() : ""),
                        GeneratedPage.code(flag.defaultText()),
                        GeneratedPage.cell(flag.meaning()) + (flag.repeated() ? " Can be repeated." : ""));
    }

    @Test
    void helpContainsEveryFlag() {
        for (Flag flag : Flag.values()) {
            assertTrue(FlagHelp.text(true).contains("--" + flag.flag() + " "), flag.flag());
            assertNull(EtcdFlags.named(flag.flag()), flag.flag());
        }
    }
}

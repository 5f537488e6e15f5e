package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProgramTest {
    @Test
    void programWhoseOutputNobodyReadsGoesOn(@TempDir Path directory) throws Exception {
        Path done = directory.resolve("done");
        try (Program program = Program.start(List.of("sh", "-c", "seq 100000 && touch \"$0\"", done.toString()))) {
            Await.until("it has printed more than a pipe holds", () -> Files.exists(done));

            assertEquals(List.of("1", "2"), program.lines(2));
        }
    }
}

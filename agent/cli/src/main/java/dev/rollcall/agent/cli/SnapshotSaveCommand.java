package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.SnapshotRequest;
import dev.rollcall.storage.api.SnapshotResponse;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.json.JsonObject;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "save",
        description = "Saves the current state of a member: all keys, leases and revisions.",
        footer = {"", "The file is an SQLite database. Example: rollcall snapshot save backup.db"})
final class SnapshotSaveCommand extends RemoteCommand implements Callable<Integer> {
    @Parameters(paramLabel = "FILE", description = "file to write; an existing file is replaced")
    private Path file = Path.of("");

    /** Length of the SHA-256 at the end of a snapshot. */
    private static final int HASH_BYTES = 32;

    @Override
    public Integer call() throws InterruptedException {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        try (AtomicFile out = new AtomicFile(part);
                BlockingEtcdClient calls = etcdClient()) {
            calls.stream(
                    EtcdMethod.SNAPSHOT, SnapshotRequest.getDefaultInstance(), SnapshotResponse.parser(), chunk -> {
                        chunk.getBlob().writeTo(Channels.newOutputStream(out.channel()));
                        return true;
                    });
            verify(part);
            out.commit(file);
            long size = Files.size(file) - HASH_BYTES;
            JsonObject result = new JsonObject().put("file", file.toString()).put("sizeBytes", size);
            printResult(result, "saved " + Files.size(file) + " bytes as " + file);
            return 0;
        } catch (IOException e) {
            throw CommandException.cannotWrite(file, part, e);
        }
    }

    /** Compares the file with the SHA-256 of its content that the server sends last. */
    private static void verify(Path path) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(path))) {
            MessageDigest sha = Sha256.create();
            long left = Files.size(path) - HASH_BYTES;
            byte[] buffer = new byte[1 << 16];
            while (left > 0) {
                int read = in.readNBytes(buffer, 0, (int) Math.min(buffer.length, left));
                sha.update(buffer, 0, read);
                left -= read;
            }
            if (!MessageDigest.isEqual(sha.digest(), in.readAllBytes())) {
                throw new CommandException("the snapshot was damaged in transfer: save it again");
            }
        }
    }
}

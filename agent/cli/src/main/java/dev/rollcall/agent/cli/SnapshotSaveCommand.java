package dev.rollcall.agent.cli;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamSink;
import dev.rollcall.net.file.AtomicFile;
import dev.rollcall.net.text.Sha256;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.SnapshotRequest;
import dev.rollcall.storage.api.SnapshotResponse;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "save",
        description = "Saves the current state of a member: all keys, leases and revisions.",
        footer = {"", "The file is an SQLite database. Example: rollcall snapshot save backup.db"})
final class SnapshotSaveCommand extends RemoteCommand {
    @Parameters(paramLabel = "FILE", description = "file to write; an existing file is replaced")
    private Path file = Path.of("");

    /** Length of the SHA-256 at the end of a snapshot. */
    private static final int HASH_BYTES = 32;

    private final Promise<@Nullable Void> done = Promise.promise();

    @Override
    public Integer call() {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        try (AtomicFile out = new AtomicFile(part);
                BlockingEtcdClient calls = etcdClient()) {
            calls.open(EtcdMethod.SNAPSHOT, SnapshotRequest.getDefaultInstance(), new Chunks(out.channel()));
            done.future().toCompletionStage().toCompletableFuture().get();
            verify(part);
            out.commit(file);
            long size = Files.size(file) - HASH_BYTES;
            JsonObject result = new JsonObject().put("file", file.toString()).put("sizeBytes", size);
            printResult(result, "saved " + size + " bytes as " + file);
            return 0;
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw cause instanceof IOException full
                    ? CommandException.cannotWrite(file, part, full)
                    : new CommandException(String.valueOf(cause.getMessage()));
        } catch (IOException e) {
            throw CommandException.cannotWrite(file, part, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException("interrupted");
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

    /** Writes chunks as they arrive. Blocking the event loop applies back-pressure to the sender. */
    private final class Chunks implements StreamSink {
        private final FileChannel out;

        Chunks(FileChannel out) {
            this.out = out;
        }

        @Override
        public void send(byte[] message) {
            try {
                ByteBuffer chunk = SnapshotResponse.parseFrom(message).getBlob().asReadOnlyByteBuffer();
                while (chunk.hasRemaining()) {
                    out.write(chunk);
                }
            } catch (InvalidProtocolBufferException e) {
                done.tryFail(new CommandException("invalid snapshot response: " + e.getMessage()));
            } catch (IOException e) {
                done.tryFail(e);
            }
        }

        @Override
        public void end(@Nullable EtcdException error) {
            if (error == null) {
                done.tryComplete();
            } else {
                done.tryFail(error);
            }
        }
    }
}

package dev.rollcall.agent.transport.call;

import com.google.protobuf.CodedOutputStream;
import dev.rollcall.storage.api.EtcdException;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/** Sends each message as the first field of another one, without parsing it. */
public record NestingSink(StreamSink outer) implements StreamSink {
    private static final int FIELD = 1;

    @Override
    public void send(byte[] message) {
        byte[] nested = new byte[CodedOutputStream.computeByteArraySize(FIELD, message)];
        try {
            CodedOutputStream.newInstance(nested).writeByteArray(FIELD, message);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        outer.send(nested);
    }

    @Override
    public boolean writable() {
        return outer.writable();
    }

    @Override
    public void onWritable(Runnable handler) {
        outer.onWritable(handler);
    }

    @Override
    public void end(@Nullable EtcdException error) {
        outer.end(error);
    }
}

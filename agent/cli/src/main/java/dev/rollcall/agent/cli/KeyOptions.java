package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Command-line options that select a key or all keys with a prefix. */
final class KeyOptions {
    @Parameters(paramLabel = "KEY", description = "the key")
    private String key = "";

    @Option(names = "--prefix", description = "all keys that begin with KEY; an empty KEY selects all keys")
    private boolean prefix;

    boolean isPrefix() {
        return prefix;
    }

    String text() {
        return key;
    }

    /** Start of the range. A zero byte is the smallest key. */
    ByteString first() {
        return prefix && key.isEmpty() ? ByteString.copyFrom(new byte[1]) : ByteString.copyFromUtf8(key);
    }

    /** End of the range; empty for a single key. */
    ByteString end() {
        if (!prefix) {
            return ByteString.EMPTY;
        }
        byte[] end = ByteString.copyFromUtf8(key).toByteArray();
        for (int last = end.length - 1; last >= 0; last--) {
            if (end[last] != (byte) 0xFF) {
                end[last]++;
                return ByteString.copyFrom(end, 0, last + 1);
            }
        }
        // No key is greater than all keys with this prefix: the range is open.
        return ByteString.copyFrom(new byte[1]);
    }
}

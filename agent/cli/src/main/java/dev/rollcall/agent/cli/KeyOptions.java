package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.client.KeyRange;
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

    KeyRange keys() {
        return prefix ? KeyRange.prefix(ByteString.copyFromUtf8(key)) : KeyRange.key(ByteString.copyFromUtf8(key));
    }
}

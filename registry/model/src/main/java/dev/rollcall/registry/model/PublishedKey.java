package dev.rollcall.registry.model;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32;

/**
 * Names the keys that Rollcall writes for the clients of a framework. A name ends with a checksum of the value and the lease, so a key
 * itself shows who owns it. One that a program has overwritten belongs to that program.
 */
public final class PublishedKey {
    private static final String START = "rollcall-";

    private PublishedKey() {}

    public static String of(String prefix, String id, String value, long lease) {
        return prefix + START + id + end(value, lease);
    }

    public static boolean matches(String key, String value, long lease) {
        return key.startsWith(START, key.lastIndexOf('/') + 1) && key.endsWith(end(value, lease));
    }

    private static String end(String value, long lease) {
        CRC32 checksum = new CRC32();
        checksum.update((lease + " " + value).getBytes(StandardCharsets.UTF_8));
        return "-" + HexFormat.of().toHexDigits((int) checksum.getValue());
    }
}

package dev.rollcall.storage.api;

import java.nio.charset.StandardCharsets;

/**
 * The outcome of a call. Source: gRPC, {@code statuscodes.md}.
 *
 * @param code the number on the wire
 * @param message for the client; empty if the call succeeded
 */
public record GrpcStatus(int code, String message) {
    public static final int CANCELLED = 1;
    public static final int UNKNOWN = 2;
    public static final int INVALID_ARGUMENT = 3;
    public static final int DEADLINE_EXCEEDED = 4;
    public static final int NOT_FOUND = 5;
    public static final int ALREADY_EXISTS = 6;
    public static final int PERMISSION_DENIED = 7;
    public static final int RESOURCE_EXHAUSTED = 8;
    public static final int FAILED_PRECONDITION = 9;
    public static final int ABORTED = 10;
    public static final int OUT_OF_RANGE = 11;
    public static final int UNIMPLEMENTED = 12;
    public static final int INTERNAL = 13;
    public static final int UNAVAILABLE = 14;
    public static final int UNAUTHENTICATED = 16;

    /** Number of codes; they begin at 0. */
    public static final int CODES = 17;

    public static final GrpcStatus OK = new GrpcStatus(0, "");

    /** Names of the codes as Go and etcd write them. */
    private static final String[] NAMES = {
        "OK",
        "Canceled",
        "Unknown",
        "InvalidArgument",
        "DeadlineExceeded",
        "NotFound",
        "AlreadyExists",
        "PermissionDenied",
        "ResourceExhausted",
        "FailedPrecondition",
        "Aborted",
        "OutOfRange",
        "Unimplemented",
        "Internal",
        "Unavailable",
        "DataLoss",
        "Unauthenticated"
    };

    private static final char[] HEX = "0123456789ABCDEF".toCharArray();

    /** Name of a code, as in Go's error texts and etcd's metrics; {@code Unknown} if there is no such code. */
    public static String name(int code) {
        return NAMES[code >= 0 && code < NAMES.length ? code : UNKNOWN];
    }

    /**
     * The message as the value of the {@code grpc-message} header: UTF-8, with every byte but printable ASCII, and the percent sign
     * itself, written as {@code %XX}. Source: gRPC over HTTP/2, "Responses".
     */
    public String encodedMessage() {
        if (message.chars().allMatch(GrpcStatus::isPlain)) {
            return message;
        }
        StringBuilder out = new StringBuilder(message.length() + 16);
        for (byte b : message.getBytes(StandardCharsets.UTF_8)) {
            if (isPlain(b)) {
                out.append((char) b);
            } else {
                out.append('%').append(HEX[(b >> 4) & 0xf]).append(HEX[b & 0xf]);
            }
        }
        return out.toString();
    }

    private static boolean isPlain(int c) {
        return c >= ' ' && c <= '~' && c != '%';
    }
}

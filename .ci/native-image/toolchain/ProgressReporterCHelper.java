package com.oracle.svm.hosted;

/** Replaces the builder's class of this name, which needs a JNI library in the JDK's directory. */
public final class ProgressReporterCHelper {
    private static final int COLUMNS = 120;
    private static final long UNKNOWN = -1;

    private ProgressReporterCHelper() {}

    public static long getPeakRSS() {
        return UNKNOWN;
    }

    public static int getTerminalWindowColumnsClamped() {
        return COLUMNS;
    }
}

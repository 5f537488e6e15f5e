package dev.rollcall.agent.runtime;

import java.lang.reflect.Method;

/**
 * Suppresses the warning of JDK 24 and later that a library, here Protocol Buffers, uses {@code sun.misc.Unsafe}. An operator can
 * do nothing about it, and its four lines are no log lines. The JDK's option for this cannot be set in a jar or by a program, so
 * this class marks the warning as printed.
 */
public final class UnsafeWarning {
    private static final int FIRST_JDK = 24;
    /** Set by {@code --sun-misc-unsafe-memory-access}. */
    private static final String OPTION = "sun.misc.unsafe.memory.access";

    private UnsafeWarning() {}

    /** Has no effect if the user has set the JDK's option. */
    public static void suppress() {
        if (Runtime.version().feature() < FIRST_JDK || System.getProperty(OPTION) != null) {
            return;
        }
        try {
            Method markPrinted = Class.forName("sun.misc.Unsafe").getDeclaredMethod("trySetMemoryAccessWarned");
            markPrinted.setAccessible(true);
            markPrinted.invoke(null);
        } catch (ReflectiveOperationException | RuntimeException e) {
            // A JDK without this method prints its warning, which does no other harm.
        }
    }
}

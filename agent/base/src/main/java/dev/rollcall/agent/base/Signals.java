package dev.rollcall.agent.base;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Handles signals of this process. The JDK exports {@code sun.misc.Signal} for this purpose (JEP 260). It is called by
 * reflection, because the compiler's warning about it cannot be suppressed.
 */
public final class Signals {
    private Signals() {}

    /**
     * Replaces the handler of a signal. HUP, INT and TERM stay ignored if they were ignored at the start, as under {@code nohup}.
     *
     * @param name without {@code SIG}, for example {@code HUP}
     * @param handler runs on a new thread for each signal
     * @return false if the JVM or the system does not allow a handler for this signal
     */
    public static boolean handle(String name, Runnable handler) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.publicLookup()
                    .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
                    .bindTo(handler);
            signal.getMethod("handle", signal, handlerType)
                    .invoke(
                            null,
                            signal.getConstructor(String.class).newInstance(name),
                            MethodHandleProxies.asInterfaceInstance(
                                    handlerType, MethodHandles.dropArguments(run, 0, signal)));
            return true;
        } catch (ReflectiveOperationException unavailable) {
            return false;
        }
    }
}

package dev.rollcall.registry.platform.process;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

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
            InvocationHandler calls = (proxy, method, arguments) -> {
                if (method.getDeclaringClass() == Object.class) {
                    return method.invoke(handler, arguments);
                }
                handler.run();
                return null;
            };
            Object adapter =
                    Proxy.newProxyInstance(Signals.class.getClassLoader(), new Class<?>[] {handlerType}, calls);
            Object named = signal.getConstructor(String.class).newInstance(name);
            signal.getMethod("handle", signal, handlerType).invoke(null, named, adapter);
            return true;
        } catch (ReflectiveOperationException unavailable) {
            return false;
        }
    }
}

package dev.rollcall.registry.platform.process;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Tells a command of a signal that ends this process, and gives it a minute to print its results and to delete its files. */
public final class Interruption implements AutoCloseable {
    private static final int TIMEOUT_S = 60;

    private final CountDownLatch finished = new CountDownLatch(1);
    private final Thread hook;

    public Interruption(Runnable signalled) {
        hook = new Thread(
                () -> {
                    signalled.run();
                    try {
                        if (!finished.await(TIMEOUT_S, TimeUnit.SECONDS)) {
                            System.err.println("rollcall: interrupted before the temporary files were deleted");
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "interruption");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** Lets a signal end the process. */
    @Override
    public void close() {
        finished.countDown();
        try {
            var unused = Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The process is ending.
        }
    }
}

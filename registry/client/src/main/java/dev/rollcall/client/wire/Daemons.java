package dev.rollcall.client.wire;

import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates threads that do not keep a JVM alive. Those of an executor end when they are idle, so it needs no shutdown. */
public final class Daemons {
    private static final long IDLE_SECONDS = 5;

    private Daemons() {}

    /** Returns a thread that is not started yet. */
    public static Thread thread(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Returns an executor with a fixed maximum of threads. With one thread, it runs its tasks in order. */
    public static ScheduledExecutorService pool(String name, int threads) {
        ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(threads, task -> thread(name, task));
        pool.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        pool.allowCoreThreadTimeOut(true);
        pool.setRemoveOnCancelPolicy(true);
        return pool;
    }

    /** Returns an executor with a thread for each task in progress, so one that blocks delays no other. */
    public static Executor workers(String name) {
        ThreadFactory threads = task -> thread(name, task);
        return new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);
    }
}

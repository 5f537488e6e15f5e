package dev.rollcall.agent.store.port;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;

/** Real threads and the real clock, for tests that have no Vert.x of their own. */
public final class TestRuntime {
    public static final MemberRuntime REAL = new VertxRuntime(
            Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1).setUseDaemonThread(true)));

    private TestRuntime() {}
}

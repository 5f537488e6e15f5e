package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.transport.net.DecodeQueue;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DecodeQueueTest {
    @Test
    void otherTasksOfTheLoopRunBetweenLongTurns() throws Exception {
        Vertx vertx = Vertx.vertx();
        EventExecutor timers = new DefaultEventExecutor();
        Context context = vertx.getOrCreateContext();
        DecodeQueue queue = new DecodeQueue(context);
        List<String> order = new ArrayList<>();
        CompletableFuture<List<String>> done = new CompletableFuture<>();
        context.runOnContext(v -> {
            queue.add(timers, () -> {
                long began = System.nanoTime();
                while (System.nanoTime() - began <= DecodeQueue.TURN_NANOS) {
                    Thread.onSpinWait();
                }
                order.add("long");
            });
            queue.add(timers, () -> {
                order.add("next, behind: " + queue.isBehind());
                done.complete(order);
            });
            context.runOnContext(other -> order.add("heartbeat"));
        });
        try {
            assertEquals(List.of("long", "heartbeat", "next, behind: true"), done.get(1, TimeUnit.MINUTES));
        } finally {
            vertx.close().await();
            timers.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        }
    }
}

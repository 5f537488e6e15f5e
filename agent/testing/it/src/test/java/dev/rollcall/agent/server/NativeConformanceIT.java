package dev.rollcall.agent.server;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.NativeOnly;
import java.nio.file.Path;
import java.util.List;

/** Sends the tables of requests to the native executable. */
@NativeOnly
class NativeConformanceIT extends EtcdConformanceTest {
    @Override
    AutoCloseable startServer(Path directory, List<Integer> ports, List<String> flags) {
        AgentProcess agent = new AgentProcess("real", directory, flags);
        agent.start();
        new AgentMonitor(ports.get(0)).awaitReady();
        return agent;
    }
}

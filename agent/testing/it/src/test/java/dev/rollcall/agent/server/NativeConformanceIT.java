package dev.rollcall.agent;

import dev.rollcall.agent.process.AgentMonitor;
import dev.rollcall.agent.process.AgentProcess;
import dev.rollcall.agent.process.NativeOnly;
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

package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.run.Launcher;
import dev.rollcall.agent.cli.run.Registration;
import dev.rollcall.net.registration.AgentRegistration;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Registers the process of {@code rollcall run} with the agent of this host. An additional TTL check ends
 * the registration if this command is killed. All requests run on one thread, so no heartbeat follows the deregistration.
 */
final class LocalRegistration implements Registration, AgentRegistration.Transport {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Pattern OWNER = Pattern.compile("process (\\d{1,18}) .*");
    private static final int NOT_FOUND = 404;

    private final LastingCommand command;
    private final ServiceOptions service;
    private final AgentRegistration agent;
    private final String checkId;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    private boolean registered;
    private String problem = "";

    LocalRegistration(LastingCommand command, ServiceOptions service) {
        this.command = command;
        this.service = service;
        this.agent = new AgentRegistration(this, service.name(), service.id());
        this.checkId = "run:" + service.id();
    }

    @Override
    public CompletableFuture<?> open() {
        return CompletableFuture.runAsync(this::registerFirst, thread);
    }

    /** A second command with the same ID would deregister the instance of the first one when it ends. */
    private void registerFirst() {
        String address = agentAddress();
        JsonReader checks = command.request(http -> http.get("/v1/agent/checks", null));
        Matcher owner = OWNER.matcher(checks.child(checkId).text("Notes"));
        if (owner.matches()
                && ProcessHandle.of(Long.parseLong(owner.group(1)))
                        .filter(process -> describe(process).equals(owner.group()))
                        .isPresent()) {
            throw new CommandException("process " + owner.group(1) + " has registered " + service.id()
                    + ": stop it, or use another --service-port or --service-id");
        }
        register(address, "starting");
        registered = true;
    }

    private static String describe(ProcessHandle process) {
        return "process " + process.pid() + " since "
                + process.info().startInstant().orElse(Instant.EPOCH);
    }

    private String agentAddress() {
        JsonReader self = command.request(http -> http.get("/v1/agent/self", "Member"));
        return self.child("Member").text("Addr");
    }

    private void register(String agentAddress, String status) {
        Map<String, Object> beat = AgentRegistration.ttlCheck(checkId, "rollcall run", service.ttl(), status, true);
        beat.put("notes", describe(Launcher.process()));
        List<Map<String, Object>> checks = new ArrayList<>(service.checks(agentAddress));
        checks.add(beat);
        agent.register(service.entry(), checks);
    }

    @Override
    public void processStarted() {
        var unused =
                thread.scheduleWithFixedDelay(this::heartbeat, 0, service.ttl().toMillis() / 4, TimeUnit.MILLISECONDS);
    }

    private void heartbeat() {
        try {
            if (registered && !agent.report(checkId, "passing", "")) {
                register(agentAddress(), "passing");
                command.report("the agent had lost " + service.id() + "; registered it again");
            } else if (registered && !problem.isEmpty()) {
                command.report("the agent renews " + service.id() + " again");
            }
            problem = "";
        } catch (RuntimeException e) { // any exception would end the heartbeats
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(problem)) {
                command.report("cannot renew " + service.id() + ", retrying: " + reason);
            }
            problem = reason;
        }
    }

    @Override
    public CompletableFuture<?> drain() {
        return CompletableFuture.supplyAsync(this::deregister, thread)
                .thenCompose(drained -> new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, drained ? service.drainDelay().toMillis() : 0, TimeUnit.MILLISECONDS));
    }

    @Override
    public void close() {
        CompletableFuture.supplyAsync(this::deregister, thread).join();
        thread.shutdown();
    }

    private boolean deregister() {
        if (!registered) {
            return false;
        }
        registered = false;
        try {
            return agent.deregister();
        } catch (CommandException e) {
            command.report("cannot deregister " + service.id() + ", so it expires: " + e.line());
            return false;
        }
    }

    @Override
    public boolean isNotFound(RuntimeException failure) {
        return failure instanceof CommandException refused && refused.httpStatus() == NOT_FOUND;
    }

    @Override
    public void send(String action, String method, String path, Map<String, Object> body) {
        command.request(http -> http.send(method, path, body.isEmpty() ? "" : Json.encode(body), null, TIMEOUT));
    }
}

package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.run.Launcher;
import dev.rollcall.agent.cli.run.ProcessRegistration;
import dev.rollcall.client.wire.AgentRegistration;
import dev.rollcall.client.wire.Daemons;
import dev.rollcall.client.wire.Heartbeat;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Registers the process of {@code rollcall run} with a running agent. An additional TTL check ends
 * the registration if this command is killed.
 */
final class LocalRegistration implements ProcessRegistration, AgentRegistration.Transport {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Pattern OWNER = Pattern.compile("process (\\d{1,18}) .*");
    private static final int NOT_FOUND = 404;

    private final LastingCommand command;
    private final ServiceOptions service;
    private final AgentRegistration agent;
    private final String checkId;
    private final Heartbeat heartbeat;
    private final Executor workers = Daemons.workers("registration");

    LocalRegistration(LastingCommand command, ServiceOptions service) {
        this.command = command;
        this.service = service;
        this.agent = new AgentRegistration(this, service.name(), service.id());
        this.checkId = "run:" + service.id();
        Heartbeat.Requests requests = new Heartbeat.Requests(() -> register(agentAddress(), "passing"), this::renew);
        this.heartbeat =
                new Heartbeat(service.id(), service.ttl(), () -> requests, (level, text) -> command.report(text));
    }

    @Override
    public CompletableFuture<?> open() {
        return CompletableFuture.runAsync(this::registerFirst, workers);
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
        heartbeat.register(() -> register(address, "starting"));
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
        heartbeat.wake();
        heartbeat.start(null);
    }

    private boolean renew() {
        try {
            return agent.report(checkId, "passing", "");
        } catch (CommandException e) {
            throw new CommandException("cannot renew " + service.id() + ": " + e.line());
        }
    }

    @Override
    public CompletableFuture<?> drain() {
        return CompletableFuture.runAsync(
                () -> heartbeat.drain(this::deregister, service.drainDelay()).join(), workers);
    }

    @Override
    public void close() {
        var unused = heartbeat.drain(this::deregister, Duration.ZERO);
    }

    /** Leaves the instance alone if the registration was refused, because it can be that of another process. */
    private boolean deregister() {
        try {
            return heartbeat.wasAccepted() && agent.deregister();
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

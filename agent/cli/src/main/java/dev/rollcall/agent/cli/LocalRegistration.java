package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.run.Launcher;
import dev.rollcall.agent.cli.run.Registration;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Registers the process of {@code rollcall run} with the agent of this host, through Consul's API. An additional TTL check ends
 * the registration if this command is killed. All requests run on one thread, so no heartbeat follows the deregistration.
 *
 * <p>The drain is a deregistration, for which the agent writes the status draining first. Maintenance mode would stop the timer
 * of that check, so a kill during the drain delay would leave the instance for ever.
 */
final class LocalRegistration implements Registration {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Pattern OWNER = Pattern.compile("process (\\d{1,18}) .*");
    private static final int NOT_FOUND = 404;

    private final LastingCommand command;
    private final ServiceOptions service;
    private final String checkId;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    private boolean registered;
    private String problem = "";

    LocalRegistration(LastingCommand command, ServiceOptions service) {
        this.command = command;
        this.service = service;
        this.checkId = "run:" + service.id();
    }

    @Override
    public CompletableFuture<?> open() {
        return CompletableFuture.runAsync(
                () -> {
                    requireUnused();
                    register("critical");
                    registered = true;
                },
                thread);
    }

    /** A second command with the same ID would deregister the instance of the first one when it ends. */
    private void requireUnused() {
        JsonObject checks =
                command.request(http -> http.get("/v1/agent/checks", null).source());
        Matcher owner =
                OWNER.matcher(checks.getJsonObject(checkId, new JsonObject()).getString("Notes", ""));
        if (owner.matches()
                && ProcessHandle.of(Long.parseLong(owner.group(1)))
                        .filter(process -> describe(process).equals(owner.group()))
                        .isPresent()) {
            throw new CommandException("process " + owner.group(1) + " has registered " + service.id()
                    + ": stop it, or use another --service-port or --service-id");
        }
    }

    private static String describe(ProcessHandle process) {
        return "process " + process.pid() + " since "
                + process.info().startInstant().orElse(Instant.EPOCH);
    }

    private void register(String status) {
        JsonObject self =
                command.request(http -> http.get("/v1/agent/self", "Member").source());
        JsonObject definition = service.definition(self.getJsonObject("Member").getString("Addr"));
        definition
                .getJsonArray("Checks")
                .add(new JsonObject()
                        .put("CheckID", checkId)
                        // The agent knows this name: the instance is starting at first, and ends one TTL after the
                        // check.
                        .put("Name", "rollcall run")
                        .put("Notes", describe(Launcher.process()))
                        .put("Status", status)
                        .put("TTL", service.ttl().toMillis() + "ms")
                        .put("DeregisterCriticalServiceAfter", "1m"));
        put("service/register?replace-existing-checks=true", definition.encode());
    }

    @Override
    public void processStarted() {
        var unused =
                thread.scheduleWithFixedDelay(this::heartbeat, 0, service.ttl().toMillis() / 4, TimeUnit.MILLISECONDS);
    }

    private void heartbeat() {
        try {
            if (registered && !putIfKnown("check/pass/" + checkId)) {
                register("passing");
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
            return putIfKnown("service/deregister/" + service.id());
        } catch (CommandException e) {
            command.report("cannot deregister " + service.id() + ", so it expires: " + e.line());
            return false;
        }
    }

    private boolean putIfKnown(String path) {
        try {
            put(path, "");
            return true;
        } catch (CommandException e) {
            if (e.httpStatus() != NOT_FOUND) {
                throw e;
            }
            return false;
        }
    }

    private void put(String path, String body) {
        command.request(http -> http.send("PUT", "/v1/agent/" + path, body, null, TIMEOUT));
    }
}

package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;

/** The hosts, the store and the clock of one simulation, and its trace. */
final class World {
    static final List<String> SERVICES = List.of("orders", "billing", "search");
    private static final int TRACE_LINES = Integer.getInteger("sim.trace", 40);

    final Events events = new Events();
    final Vertx vertx;
    final SplittableRandom random;
    final SimulatedStore store;
    final List<Host> hosts = new ArrayList<>();
    final ExternalApps external;
    final Weights weights;
    final Routing routing = new Routing(this);
    final Set<Feature> features = EnumSet.noneOf(Feature.class);
    /** Otherwise the store is like etcd: no agent is a member, and it has no id that a restore changes. */
    final boolean membersAreAgents;

    private final long seed;
    private final Path directory;
    private final List<String> trace = new ArrayList<>();
    private int directories;
    private int names;

    /** @param vertx only for constructors that need one; no task runs on it */
    World(long seed, Vertx vertx, Path directory) {
        this.seed = seed;
        this.vertx = vertx;
        this.directory = directory;
        this.random = new SplittableRandom(seed);
        this.store = new SimulatedStore(vertx, events);
        this.external = new ExternalApps(this);
        this.weights = new Weights(this);
        this.membersAreAgents = random.nextBoolean();
        if (membersAreAgents) {
            store.keys.identified();
        }
    }

    /** Creates the host for an address. It may have the name and the instance ids of the previous host there. */
    Host newHost(int index) {
        List<String> services = new ArrayList<>(SERVICES);
        Collections.shuffle(services, new Random(random.nextLong()));
        boolean reuse = random.nextBoolean();
        String suffix = reuse ? String.valueOf(index) : "n" + ++names;
        List<App> apps = new ArrayList<>();
        for (int i = 0, count = 1 + random.nextInt(2); i < count; i++) {
            String service = services.get(i);
            Status firstReport = switch (random.nextInt(4)) {
                case 0 -> Status.PASSING;
                case 1 -> Status.CRITICAL;
                default -> null;
            };
            apps.add(new App(service, service + "-" + suffix, 8080 + i, random.nextBoolean(), firstReport));
        }
        String name = random.nextBoolean() ? "host-" + index : "host-n" + ++names;
        return new Host(this, name, "10.0.0." + (index + 1), apps, membersAreAgents && index < 3);
    }

    /** Returns the hosts whose agents take themselves to be the recorder, which also checks the external services. */
    List<Host> elected() {
        return hosts.stream()
                .filter(host -> host.agent != null && host.agent.history.isRecorder())
                .toList();
    }

    /** Returns the result of a TCP probe by the agent of a host. */
    CheckResult connect(Host from, CheckDefinition check) {
        for (Host host : hosts) {
            boolean reachable = host.equals(from) || (!host.isCut() && !from.isCut());
            if (reachable && check.target().startsWith(host.address + ":")) {
                for (App app : host.apps) {
                    if (check.target().endsWith(":" + app.port)) {
                        if (check.setsTag()) {
                            app.seenAsStandby = !app.primary;
                            return new CheckResult(app.primary ? Outcome.PASS : Outcome.FAIL, "role");
                        }
                        if (App.CHECK.equals(check.id())) {
                            host.probed(app);
                        }
                        return new CheckResult(app.listening ? Outcome.PASS : Outcome.REFUSED, "probed");
                    }
                }
                return new CheckResult(Outcome.REFUSED, "no application");
            }
        }
        return new CheckResult(Outcome.FAIL, "timeout");
    }

    Path newDirectory() {
        try {
            return Files.createDirectory(directory.resolve(String.valueOf(++directories)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void trace(String event) {
        trace.add(events.nowMs() + " ms: " + event);
    }

    List<String> trace() {
        return trace;
    }

    void occurred(Feature feature) {
        features.add(feature);
    }

    void require(boolean holds, String violation) {
        if (!holds) {
            throw violation(violation);
        }
    }

    AssertionError violation(String what) {
        List<String> last = trace.subList(Math.max(0, trace.size() - TRACE_LINES), trace.size());
        AssertionError violation = new AssertionError(what + "\nat " + events.nowMs() + " ms; repeat with -Dsim.seed="
                + seed + ", and see more of the trace with -Dsim.trace=<lines>\n" + String.join("\n", last));
        // A future of the product can catch what the caller throws.
        events.after(0, () -> {
            throw violation;
        });
        return violation;
    }
}

package dev.rollcall.examples.demo;

import dev.rollcall.examples.demo.DemoHttpClient.Registration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The steps of the demo and the state expected after each, as reported by agents, gateways and clients. */
record DemoScenario(DemoCluster cast, DemoHttpClient api, ClusterView view, StepRunner steps, Terminal screen) {

    private static final Duration CLUSTER_START_LIMIT = Duration.ofSeconds(30);
    private static final Duration ALL_RESPOND_LIMIT = Duration.ofSeconds(5);
    private static final Duration VOTERS_READY_LIMIT = Duration.ofSeconds(10);
    private static final Duration NEW_INSTANCE_LIMIT = Duration.ofSeconds(10);
    private static final Duration LIST_UPDATE_LIMIT = Duration.ofSeconds(1);
    private static final Duration ELECTION_LIMIT = Duration.ofSeconds(3);
    private static final Duration AGENT_RESTART_LIMIT = Duration.ofSeconds(10);
    private static final Duration AGENT_RETURN_LIMIT = Duration.ofSeconds(5);

    private static final Duration COMMAND_LIMIT = Duration.ofSeconds(5);
    private static final Duration FIRST_CHECK_LIMIT = Duration.ofSeconds(3);
    private static final Duration SAMPLE_LIMIT = Duration.ofSeconds(10);
    private static final Duration HISTORY_LIMIT = Duration.ofSeconds(5);
    private static final Duration PROBE_LIMIT = Duration.ofSeconds(15);
    private static final Duration EXPIRY_GRACE = Duration.ofSeconds(2);
    private static final Duration MAX_REQUEST_TIME = Duration.ofSeconds(2);
    private static final Duration TOLERANCE = Duration.ofSeconds(3);

    /** Events of the earlier steps, in this order. */
    private static final List<String> RECORDED_EVENTS = List.of(
            "orders-4 draining: drain requested",
            "orders-4 deregistered",
            "orders-3 expired: the agent did not renew the lease",
            "orders-3 registered");

    private static final int DEFAULT_RATE = 20;
    private static final int DRAIN_RATE = 100;
    private static final int REQUESTS_AROUND_DRAIN = 200;

    /** Starts three voters, two client agents, five instances and two gateways. */
    void startCluster() {
        screen.print("Starting five agents with one service instance each; three agents are voters.");
        long start = System.nanoTime();
        cast.start();
        steps.await("every agent lists orders-1..3 and payments-1..2", start, CLUSTER_START_LIMIT, () -> {
            cast.initialSidecars().forEach(this::requireAlive);
            return cast.initialSidecars().stream()
                    .allMatch(sidecar -> view.endpointsAre(sidecar, "orders", "orders-1", "orders-2", "orders-3")
                            && view.endpointsAre(sidecar, "payments", "payments-1", "payments-2"));
        });
        BooleanSupplier ready =
                () -> cast.gateways.stream().allMatch(gateway -> api.get(gateway.port, "/_ready") != null);
        steps.await("both gateways are ready", start, CLUSTER_START_LIMIT, ready);
        cast.gateways.forEach(gateway -> gateway.rate(DEFAULT_RATE));
        BooleanSupplier respond = () -> cast.initialSidecars().stream().allMatch(this::respondsThroughBoth);
        steps.await("every instance responds through both gateways", ALL_RESPOND_LIMIT, respond);
    }

    /** (a) Starts a new instance with its agent, which then receives traffic. */
    void newInstance() {
        screen.print("(a) Starting orders-4 and its agent: the gateways send it traffic without any configuration.");
        awaitVoters();
        long start = System.nanoTime();
        cast.laterSidecar.start(cast);
        BooleanSupplier responds = () -> respondsThroughBoth(cast.laterSidecar);
        steps.await("orders-4 responds through both gateways", start, NEW_INSTANCE_LIMIT, responds);
    }

    /** (b) Drains an instance and stops it; no request fails. */
    void drain() {
        screen.print("(b) Draining and stopping orders-4 at " + DRAIN_RATE + " requests per second, without retries.");
        awaitVoters();
        Sidecar leaving = cast.laterSidecar;
        newPhases();
        cast.withoutRetries.rate(DRAIN_RATE);
        awaitRequests(REQUESTS_AROUND_DRAIN);

        long start = System.nanoTime();
        CompletableFuture<Integer> drained = api.drain(leaving.clientPort());
        awaitOrders("no agent and no gateway has orders-4 in its list", "orders-1", "orders-2", "orders-3");
        Duration limit = DemoCluster.DRAIN_DELAY.plus(LIST_UPDATE_LIMIT);
        steps.await("the agent reports that orders-4 is drained", start, limit, drained::isDone);
        steps.require(drained.join() == 200, "the drain request returned status " + drained.join());
        stop(leaving);

        awaitRequests(cast.withoutRetries.phase().sent() + REQUESTS_AROUND_DRAIN);
        cast.withoutRetries.rate(DEFAULT_RATE);
        endPhases(false);
    }

    /** (c) Kills a client agent and its instance; the instance is deregistered when its lease expires, not before. */
    void killClient() {
        Sidecar victim = cast.sidecarOf("orders-3");
        screen.print("(c) Killing orders-3 and its agent: the instance stays registered until its lease expires.");
        awaitVoters();
        Map<String, Registration> otherRegistrations = view.otherRegistrations(victim);
        newPhases();
        long expiry = leaseEnd(victim, "the agent of orders-3");
        victim.agent().kill();
        victim.app().kill();
        awaitExpiry(victim, otherRegistrations, expiry);

        screen.print("    Restarting orders-3 and its agent.");
        long restarted = System.nanoTime();
        victim.start(cast);
        endPhases(true);
        awaitRegistration(victim, otherRegistrations, restarted);
    }

    /** (d) Kills the leader's agent while its service keeps running. */
    void killLeader() {
        awaitVoters();
        Sidecar victim = steps.requirePresent(
                view.leader(cast.voters.size()).orElse(null), "the cluster lost its leader before the test");
        screen.print("(d) Killing the leader " + victim.agentName() + "; its service " + victim.instance()
                + " keeps running.");
        Map<String, Registration> otherRegistrations = view.otherRegistrations(victim);
        newPhases();
        int survivors = cast.voters.size() - 1;
        long expiry = leaseEnd(victim, "the leader's agent");
        victim.agent().kill();
        BooleanSupplier elected = () -> view.registered(
                otherRegistrations, all -> view.leader(survivors).isPresent());
        steps.await("the other voters have elected a new leader", ELECTION_LIMIT, elected);
        awaitExpiry(victim, otherRegistrations, expiry);

        long restarted = System.nanoTime();
        victim.startAgent(cast);
        awaitRegistration(victim, otherRegistrations, restarted);
        steps.reportCheck("no other registration has changed");
        awaitVoters();
        endPhases(false);
    }

    /** (e) Pauses the agents of most instances of a service: the leases expire, but the instances still get traffic. */
    void loseAgents() {
        screen.print(
                "(e) Pausing the agents of orders-2 and orders-3, as if the network had failed; both keep running.");
        List<Sidecar> lost = cast.clients;
        newPhases();
        long paused = System.nanoTime();
        lost.forEach(sidecar -> sidecar.agent().pause());
        BooleanSupplier suspect = () -> view.statusIsEverywhere(lost, "suspect");
        Duration limit = cast.ttl.plus(EXPIRY_GRACE);
        steps.await("their leases have expired; every other agent keeps them as suspect", paused, limit, suspect);
        List<BooleanSupplier> responses = lost.stream().map(this::respondsAgain).toList();
        BooleanSupplier respond = () -> responses.stream().allMatch(BooleanSupplier::getAsBoolean);
        steps.await("both instances still respond through both gateways", ALL_RESPOND_LIMIT, respond);

        screen.print("    Resuming both agents.");
        long resumed = System.nanoTime();
        lost.forEach(sidecar -> sidecar.agent().resume());
        BooleanSupplier passing = () -> view.statusIsEverywhere(lost, "passing");
        steps.await("every agent lists them as passing again", resumed, AGENT_RETURN_LIMIT, passing);
        endPhases(false);
    }

    /** (f) Registers a database that has no agent, at this port. */
    void external(int port) {
        screen.print("(f) Registering a database that has no agent: its definition is in the store.");
        String line = "register db --id db-1 --address 127.0.0.1 --port " + port + " --check tcp://127.0.0.1:" + port;
        run(cast.clients.get(0), line);
        BooleanSupplier listed =
                () -> cast.initialSidecars().stream().allMatch(sidecar -> view.endpointsAre(sidecar, "db", "db-1"));
        steps.await("a voter has checked it, and every agent lists it", FIRST_CHECK_LIMIT, listed);
    }

    /** (g) Drains an instance at an agent that does not own it; no request fails. */
    void drainFromAnotherAgent() {
        screen.print("(g) Draining orders-2 from the agent of another service, and undoing that from a third one.");
        newPhases();
        Sidecar agent = cast.sidecarOf("payments-1");
        run(agent, "drain orders/orders-2 --reason new-disk");
        awaitOrders("no agent and no gateway has orders-2 in its list", "orders-1", "orders-3");
        run(agent, "instances orders");
        run(cast.sidecarOf("orders-3"), "drain orders/orders-2 --undo");
        awaitOrders("all have it again", "orders-1", "orders-2", "orders-3");
        endPhases(false);
    }

    /** (h) Gives one of three instances a tenth of the traffic; no request fails. */
    void canary() {
        screen.print("(h) Making orders-3 a canary with 10 % of the traffic.");
        newPhases();
        Sidecar agent = cast.sidecarOf("payments-1");
        run(agent, "set orders/orders-3 --tag canary");
        BooleanSupplier tagged = () -> view.endpointsAre(agent, "canary.orders", "orders-3");
        steps.await("canary.orders is orders-3", LIST_UPDATE_LIMIT, tagged);
        run(agent, "split orders canary=10");
        steps.await(
                "orders-3 gets 8 to 12 % of 200 requests through a gateway",
                SAMPLE_LIMIT, () -> {
                    List<String> instances = Stream.generate(() -> api.getObject(cast.withoutRetries.port, "/orders/"))
                            .limit(200)
                            .takeWhile(Objects::nonNull)
                            .map(response -> response.getString("instance"))
                            .toList();
                    return instances.size() == 200 && Math.abs(Collections.frequency(instances, "orders-3") - 20) <= 4;
                });
        run(agent, "split orders --undo");
        endPhases(false);
    }

    /** (i) Prints the history of a service, which has the events of the previous steps. */
    void history() {
        Sidecar agent = cast.voters.get(0);
        screen.print(
                "(i) Reading the history of orders. ~ marks changes of which only the latest possible time is known.");
        BooleanSupplier recorded = () -> containsInOrder(api.history(agent.clientPort(), "orders"), RECORDED_EVENTS);
        steps.await("it has the drain of orders-4, and the crash and the return of orders-3", HISTORY_LIMIT, recorded);
        run(agent, "history orders");
    }

    /** (j) Kills two of three voters and then an instance, which the last voter takes out of its list without the store. */
    void loseQuorum() {
        screen.print("(j) Killing the voters n2 and n3, and then orders-2: without a quorum, the store cannot know.");
        Sidecar survivor = cast.voters.get(0);
        List<Sidecar> lost = cast.voters.subList(1, cast.voters.size());
        Sidecar victim = cast.sidecarOf("orders-2");
        newPhases();
        lost.forEach(voter -> voter.agent().kill());
        victim.app().kill();
        BooleanSupplier removed =
                () -> view.endpointsAre(survivor, "orders", "orders-1", "orders-3") && view.gatewaysHave("orders", 2);
        steps.await("n1 has probed orders-2, and no gateway has it in its list", PROBE_LIMIT, removed);
        endPhases(true);
        run(survivor, "instances orders");
        screen.print("    Restarting both voters and orders-2.");
        lost.forEach(voter -> voter.startAgent(cast));
        victim.startApp();
        awaitVoters();
        BooleanSupplier listed = () -> view.endpointsAreEverywhere("orders", "orders-1", "orders-2", "orders-3");
        steps.await("all have orders-2 again", AGENT_RESTART_LIMIT, listed);
        endPhases(false);
    }

    /** Runs a command at an agent, and prints its output. */
    private void run(Sidecar agent, String line) {
        List<String> command = new ArrayList<>(List.of(line.split(" ", -1)));
        command.addAll(List.of("--endpoints", agent.clientAddress()));
        DemoProcess process = cast.startCommand(command);
        steps.await("./rollcall " + String.join(" ", command), COMMAND_LIMIT, () -> !process.isAlive());
        process.output().forEach(output -> screen.print("    " + output));
        steps.require(process.exitCode() == 0, "the command's exit code is " + process.exitCode());
    }

    /** Whether a list has these elements in this order, possibly with others between them. */
    static boolean containsInOrder(List<String> list, List<String> elements) {
        int found = 0;
        for (String element : list) {
            if (found < elements.size() && element.equals(elements.get(found))) {
                found++;
            }
        }
        return found == elements.size();
    }

    private void stop(Sidecar leaving) {
        leaving.app().terminate();
        BooleanSupplier exited = () -> !leaving.app().isAlive();
        steps.await("orders-4 has completed its requests and exited", MAX_REQUEST_TIME.plus(TOLERANCE), exited);
        leaving.agent().terminate();
        BooleanSupplier revoked = () ->
                !leaving.agent().isAlive() && view.registered(Map.of(), all -> !all.containsKey(leaving.instance()));
        steps.await("its agent has revoked the lease and exited", DemoCluster.DRAIN_DELAY.plus(TOLERANCE), revoked);
        int exitCode = leaving.agent().exitCode();
        steps.require(exitCode == 0, "the agent's exit code is " + exitCode);
    }

    /**
     * Waits until the record is deleted, which must happen after the remaining lease TTL and soon after one full TTL at
     * the latest.
     */
    private void awaitExpiry(Sidecar victim, Map<String, Registration> otherRegistrations, long notBefore) {
        BooleanSupplier expired = () -> view.registered(otherRegistrations, all -> {
            boolean gone = !all.containsKey(victim.instance());
            boolean early = gone && System.nanoTime() < notBefore;
            steps.require(!early, victim.instance() + " was deregistered before its lease expired");
            return gone;
        });
        steps.await(
                victim.instance() + " is deregistered when its lease expires", cast.ttl.plus(EXPIRY_GRACE), expired);
    }

    /** Returns the earliest {@link System#nanoTime} at which the lease of an instance can expire. */
    private long leaseEnd(Sidecar victim, String agent) {
        long requestedNanos = System.nanoTime();
        Double left = api.ttlRemainingSeconds(victim.clientPort());
        return requestedNanos
                + (long) (steps.requirePresent(left, agent + " did not return the remaining lease TTL") * 1e9);
    }

    private void awaitRegistration(Sidecar victim, Map<String, Registration> otherRegistrations, long restartedNanos) {
        BooleanSupplier passing =
                () -> view.registered(otherRegistrations, all -> ClusterView.hasStatus(all, victim, "passing"));
        steps.await(victim.instance() + " is registered again", restartedNanos, AGENT_RESTART_LIMIT, passing);
    }

    private void awaitOrders(String what, String... instances) {
        steps.await(what, LIST_UPDATE_LIMIT, () -> view.endpointsAreEverywhere("orders", instances));
    }

    private void awaitVoters() {
        BooleanSupplier agree = () -> view.leader(cast.voters.size()).isPresent();
        steps.await("all three voters are running and agree on a leader", VOTERS_READY_LIMIT, agree);
    }

    private void requireAlive(Sidecar sidecar) {
        for (DemoProcess process : List.of(sidecar.agent(), sidecar.app())) {
            steps.require(process.isAlive(), process.name + " has exited; see " + process.log);
        }
    }

    private boolean respondsThroughBoth(Sidecar sidecar) {
        return cast.gateways.stream().allMatch(gateway -> gateway.responsesFrom(sidecar.instance()) > 0);
    }

    /** Returns whether an instance has responded through both gateways since this call. */
    private BooleanSupplier respondsAgain(Sidecar sidecar) {
        long responsesWithoutRetries = cast.withoutRetries.responsesFrom(sidecar.instance());
        long responsesWithRetries = cast.withRetries.responsesFrom(sidecar.instance());
        return () -> cast.withoutRetries.responsesFrom(sidecar.instance()) > responsesWithoutRetries
                && cast.withRetries.responsesFrom(sidecar.instance()) > responsesWithRetries;
    }

    private void awaitRequests(long count) {
        BooleanSupplier sent = () -> cast.withoutRetries.phase().sent() >= count;
        steps.await(
                count + " requests have been sent", Duration.ofSeconds(2 * REQUESTS_AROUND_DRAIN / DRAIN_RATE), sent);
    }

    private void report(LoadGenerator.Phase phase, String gateway, boolean mayFail) {
        String failures = gateway + ": " + phase.failed() + " of " + phase.sent() + " requests failed";
        steps.require(mayFail || phase.failed() == 0, failures + ", last error: " + phase.lastFailure());
        steps.reportCheck(gateway + ": " + phase.succeeded() + " requests succeeded, " + phase.failed() + " failed");
    }

    /** Waits for the requests sent since {@link #newPhases}, and reports their outcome. */
    private void endPhases(boolean mayFailWithoutRetries) {
        LoadGenerator.Phase completedWithoutRetries = cast.withoutRetries.phase();
        LoadGenerator.Phase completedWithRetries = cast.withRetries.phase();
        newPhases();
        BooleanSupplier settled = () -> completedWithoutRetries.isSettled() && completedWithRetries.isSettled();
        steps.await("every request has completed", MAX_REQUEST_TIME.plus(TOLERANCE), settled);
        report(completedWithoutRetries, "retries off", mayFailWithoutRetries);
        report(completedWithRetries, "retries on", false);
    }

    private void newPhases() {
        cast.gateways.forEach(LoadGenerator::newPhase);
    }
}

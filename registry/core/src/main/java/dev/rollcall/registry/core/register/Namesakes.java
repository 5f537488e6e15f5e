package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.agents.AgentList;
import dev.rollcall.registry.core.agents.AgentRecord;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs if this agent has replaced an instance of another one with the same name. The replaced record looks like that of an earlier
 * run, but an agent that still runs reports the conflict in its {@link AgentRecord}. Confined to its loop.
 */
final class Namesakes {
    private static final Logger LOG = LoggerFactory.getLogger(Namesakes.class);
    private static final long DELAY_MS = 3_000;
    private static final int LOOKS = 3;
    private static final long MAX_BYTES = 256 << 10;

    private final OwnedInstance.Shared shared;
    private final Registrations registrations;
    private long timer = -1;

    Namesakes(OwnedInstance.Shared shared, Registrations registrations) {
        this.shared = shared;
        this.registrations = registrations;
    }

    /** Reads the records with the name of this agent a few times, because the other agent needs a moment to write its own. */
    void lookSoon() {
        lookLater(LOOKS);
    }

    private void lookLater(int looks) {
        shared.loop().cancel(timer);
        if (looks > 0) {
            timer = shared.loop().after(DELAY_MS + shared.crowd().jitterMs(), () -> look(looks));
        }
    }

    private void look(int looks) {
        lookLater(looks - 1);
        String prefix = AgentRecord.agentOf(AgentRecord.key(shared.user().or(""), shared.agent()));
        new AgentList(shared.store(), shared.loop()::currentTimeMillis, MAX_BYTES)
                .read(prefix, null, false)
                .onSuccess(runs -> shared.loop().run(() -> runs.entries().forEach(this::report)));
    }

    private void report(AgentList.Entry run) {
        AgentRecord other = run.agent();
        if (!run.alive() || run.handedOver()) {
            return;
        }
        List<String> taken = registrations.all().stream()
                .filter(own -> !own.reconciler().isInConflict())
                .map(OwnedInstance::name)
                .filter(other.conflicts()::contains)
                .toList();
        if (!taken.isEmpty()) {
            lookLater(0);
            LOG.error(
                    "the agent at {} also has the name {}, and this agent has replaced its registration of {}: give each agent its own --name,"
                            + " and each instance its own id",
                    PlainText.escape(other.address()),
                    shared.agent().id(),
                    String.join(", ", taken));
        }
    }
}

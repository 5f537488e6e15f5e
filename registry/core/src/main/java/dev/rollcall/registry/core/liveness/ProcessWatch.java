package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the agent that writes a record has seen of its process from outside. Confined to the prober's loop.
 *
 * <p>It takes two witnesses to declare a process ended. A refusal may come from a firewall, and a proxy may cut a connection. So the close of
 * the process's own connection starts a short series of probes, and only a refusal among those counts.
 */
public final class ProcessWatch {
    /** A process that ends can close its connection before its listener. */
    private static final Prober.Pace AFTER_CLOSE = new Prober.Pace(10, 20, 250, false);

    /** The port of a live process also refuses if it is not open yet. Such a process connects again in this time. */
    private static final Prober.Pace AFTER_EARLY_CLOSE = new Prober.Pace(1_500, 250, 500, false);

    private static final long AFTER_CLOSE_MS = 2_100;
    private static final int SILENT_PROBES = 3;

    private final EventLoop loop;
    private final Prober prober;
    private final HostPort address;
    private final Runnable onEnded;
    private final Consumer<Outcome> onResult;

    private Prober.@Nullable Watch routine;
    private @Nullable Routine wanted;
    private Prober.@Nullable Watch afterClose;
    private boolean opened;
    private int silentProbes;

    private record Routine(PortProtocol protocol, Prober.Pace pace) {}

    /** @param onResult gets the conclusive results of {@link #probe} */
    public ProcessWatch(EventLoop loop, Prober prober, HostPort address, Runnable onEnded, Consumer<Outcome> onResult) {
        this.loop = loop;
        this.prober = prober;
        this.address = address;
        this.onEnded = onEnded;
        this.onResult = onResult;
    }

    public HostPort address() {
        return address;
    }

    /** Probes the port from now on. Does nothing if it is probed like this already. */
    public void probe(PortProtocol protocol, Prober.Pace pace) {
        Routine next = new Routine(protocol, pace);
        if (!next.equals(wanted)) {
            rest();
            wanted = next;
            routine = prober.watch(new Prober.Target(address, protocol), pace, this::probed);
        }
    }

    /** Ends the probes of {@link #probe}. */
    public void rest() {
        if (routine != null) {
            routine.close();
        }
        routine = null;
        wanted = null;
        silentProbes = 0;
    }

    private void probed(Outcome outcome) {
        if (outcome != Outcome.INCONCLUSIVE) {
            opened |= outcome == Outcome.PASS;
            silentProbes = outcome == Outcome.SILENT || outcome == Outcome.FAIL ? silentProbes + 1 : 0;
            onResult.accept(outcome);
        }
    }

    /** Whether the port has accepted a probe of this process. A port that this agent has never reached tells it nothing. */
    public boolean hasOpened() {
        return opened;
    }

    /** Whether the last probes have all had no response. */
    public boolean isSilent() {
        return silentProbes >= SILENT_PROBES;
    }

    /**
     * The process has shown that it lives.
     *
     * @param stillOpen false if its port has to accept a probe again before a refusal counts
     */
    public void heard(boolean stillOpen) {
        opened &= stillOpen;
        endSeries();
    }

    /** The connection that the process has held to this agent is closed. */
    public void disconnected() {
        endSeries();
        Prober.Watch series = prober.watch(
                new Prober.Target(address, PortProtocol.NONE), opened ? AFTER_CLOSE : AFTER_EARLY_CLOSE, outcome -> {
                    if (outcome == Outcome.REFUSED) {
                        endSeries();
                        onEnded.run();
                    }
                });
        afterClose = series;
        loop.after(AFTER_CLOSE_MS, series::close);
    }

    private void endSeries() {
        if (afterClose != null) {
            afterClose.close();
        }
        afterClose = null;
    }

    public void close() {
        rest();
        endSeries();
    }
}

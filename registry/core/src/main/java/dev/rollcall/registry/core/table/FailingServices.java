package dev.rollcall.registry.core.table;

import dev.rollcall.registry.model.ServiceInstance;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs that checks have emptied a service whose ports are open, and that a rule keeps failing instances. Confined to the table's loop. */
final class FailingServices {
    private static final Logger LOG = LoggerFactory.getLogger(FailingServices.class);

    /** A service whose checks flap gets one line of each kind in this time. */
    private static final long REPEAT_MS = 600_000;

    private static final int MAX_LINES = 100;

    /** When each line was logged, by its service and kind. */
    private final Map<String, Long> loggedMs = new HashMap<>();

    void changed(ServiceView view, long nowMs) {
        int percent = view.rules().protectBelow();
        if (percent > 0 && view.kept() > 0 && isDue(view.name() + " kept", nowMs)) {
            LOG.warn(
                    "{}: fewer than {} % of the instances pass their checks, so the failing ones with an open port keep their"
                            + " traffic; see: rollcall instances {}",
                    view.name(), percent, view.name());
        } else if (percent == 0 && isEmptied(view) && isDue(view.name() + " empty", nowMs)) {
            LOG.warn(
                    "{}: checks have emptied the list, although instances still accept connections; to keep their traffic in"
                            + " such a case: rollcall protect {} --below 50%",
                    view.name(), view.name());
        }
    }

    private static boolean isEmptied(ServiceView view) {
        return view.routed().instances().stream().noneMatch(ServiceInstance::isEndpoint)
                && view.instances().stream().anyMatch(one -> one.liveness().portOpen());
    }

    private boolean isDue(String line, long nowMs) {
        loggedMs.values().removeIf(atMs -> nowMs - atMs >= REPEAT_MS);
        return loggedMs.size() < MAX_LINES && loggedMs.putIfAbsent(line, nowMs) == null;
    }
}

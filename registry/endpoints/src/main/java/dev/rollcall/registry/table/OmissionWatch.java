package dev.rollcall.registry.table;

import dev.rollcall.registry.loop.EventLoopExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs that a table is incomplete, and has it listed again when there is room. Confined to the table's loop. */
final class OmissionWatch {
    private static final Logger LOG = LoggerFactory.getLogger(OmissionWatch.class);
    private static final long CHECK_MS = 1_000;
    /** All agents with a full table read all records again, so that further lists are rare. */
    private static final int CHECKS_BETWEEN_LISTS = 10;

    private static final int CHECKS_BETWEEN_WARNINGS = 60;
    private static final int NAMED_SERVICES = 10;

    private final EventLoopExecutor loop;
    private final TableModel model;
    private final Runnable relist;
    private boolean watching;
    private boolean closed;
    private long checks;
    private long nextList;

    OmissionWatch(EventLoopExecutor loop, TableModel model, Runnable relist) {
        this.loop = loop;
        this.model = model;
        this.relist = relist;
    }

    /** Called after each change of the table. */
    void changed() {
        if (!watching && model.snapshot().isIncomplete()) {
            watching = true;
            checks = 0;
            nextList = 1;
            check();
        }
    }

    void close() {
        closed = true;
    }

    private void check() {
        if (closed) {
            return;
        }
        TableSnapshot snapshot = model.snapshot();
        if (!snapshot.isIncomplete()) {
            watching = false;
            LOG.info("{}: complete again", model.title());
            return;
        }
        if (checks % CHECKS_BETWEEN_WARNINGS == 0) {
            LOG.warn(
                    "{}: incomplete, about {} instances are left out at the limit of {} bytes, among them"
                            + " instances of {}: give this agent more memory, or remove instances, tags or metadata",
                    model.title(),
                    snapshot.omittedInstances(),
                    model.maxBytes(),
                    snapshot.incompleteServices().stream().limit(NAMED_SERVICES).toList());
        }
        if (checks >= nextList && model.isListUseful()) {
            nextList = checks + CHECKS_BETWEEN_LISTS;
            relist.run();
        }
        checks++;
        loop.after(CHECK_MS, this::check);
    }
}

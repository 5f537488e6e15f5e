package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.platform.loop.EventLoop;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs that a table is incomplete, and has it listed again when there is room. Confined to the table's loop. */
public final class OmissionWatch {
    private static final Logger LOG = LoggerFactory.getLogger(OmissionWatch.class);
    private static final long CHECK_MS = 1_000;
    /** All agents with a full table read all records again, so that further lists are rare. */
    private static final int CHECKS_BETWEEN_LISTS = 10;

    private static final int CHECKS_BETWEEN_WARNINGS = 60;
    private static final int NAMED_SERVICES = 10;

    private final EventLoop loop;
    private final StoredLists lists;
    private final Runnable relist;
    private boolean watching;
    private boolean closed;
    private long checks;
    private long nextList;

    public OmissionWatch(EventLoop loop, StoredLists lists, Runnable relist) {
        this.loop = loop;
        this.lists = lists;
        this.relist = relist;
    }

    /** Called after each change of the table. */
    public void changed() {
        if (!watching && !lists.omissions().isEmpty()) {
            watching = true;
            checks = 0;
            nextList = 1;
            check();
        }
    }

    public void close() {
        closed = true;
    }

    private void check() {
        if (closed) {
            return;
        }
        Omissions omissions = lists.omissions();
        if (omissions.isEmpty()) {
            watching = false;
            LOG.info("{}: complete again", lists.title());
            return;
        }
        if (checks % CHECKS_BETWEEN_WARNINGS == 0) {
            LOG.warn(
                    "{}: incomplete, about {} instances are left out at the limit of {} bytes, among them"
                            + " instances of {}: give this agent more memory, or remove instances, tags or metadata",
                    lists.title(),
                    Math.max(1, omissions.count()),
                    lists.maxBytes(),
                    omissions.services().stream().limit(NAMED_SERVICES).toList());
        }
        if (checks >= nextList && lists.isListUseful()) {
            nextList = checks + CHECKS_BETWEEN_LISTS;
            relist.run();
        }
        checks++;
        loop.after(CHECK_MS, this::check);
    }
}

package dev.rollcall.agent.cli;

import dev.rollcall.client.syntax.PlainText;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Repeats a query and shows its result until the process or the thread is interrupted. A terminal is redrawn; any other output
 * gets each result that differs from the last. It polls, because neither a filter over all services nor the output of a check
 * has an event stream.
 */
record LiveView(PrintWriter out, PrintWriter err, boolean json) {
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    /** The pause is at least this many times as long as the query, so that a large list does not keep the agent busy. */
    private static final int PAUSE_FACTOR = 4;

    private static final Duration MAX_PAUSE = Duration.ofSeconds(10);

    /**
     * @param summary the last line on a terminal
     * @param warning why the result is unreliable; empty if it is not
     */
    record Frame(String text, String summary, String warning) {}

    /** Fails if the first query fails. After a later failure, the last result stays, with a warning. */
    void follow(Supplier<Frame> query) {
        Frame shown = new Frame("", "", "");
        Frame next = query.get();
        Duration pause = INTERVAL;
        while (true) {
            show(shown, next);
            shown = next;
            try {
                Thread.sleep(pause.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
            long start = System.nanoTime();
            try {
                next = query.get();
            } catch (CommandException e) {
                next = new Frame(shown.text(), shown.summary(), "this list is outdated: " + e.line());
            }
            long pauseNanos = Math.max(INTERVAL.toNanos(), PAUSE_FACTOR * (System.nanoTime() - start));
            pause = Duration.ofNanos(Math.min(pauseNanos, MAX_PAUSE.toNanos()));
        }
    }

    private void show(Frame shown, Frame next) {
        if (!json && out instanceof BinaryPrintWriter lines && lines.writesToTerminal()) {
            out.print(screen(next));
        } else {
            if (!next.text().equals(shown.text())) {
                out.println(json ? next.text() : next.text() + "\n");
            }
            // The age in a warning changes each second.
            if (!next.warning().isEmpty() && !withoutNumbers(next.warning()).equals(withoutNumbers(shown.warning()))) {
                err.println("rollcall: " + PlainText.escape(next.warning()));
            }
        }
        if (out.checkError()) {
            throw new CommandException(CommandException.NO_OUTPUT);
        }
    }

    private static String withoutNumbers(String text) {
        return text.replaceAll("\\d+", "");
    }

    /**
     * Draws from the top left corner, without wrapping. "Cursor down" stops at the last line and does not scroll, so the heading
     * and the summary stay visible on a terminal of any size.
     */
    private static String screen(Frame frame) {
        StringBuilder screen = new StringBuilder("\033[?7l\033[H");
        (frame.text() + "\n\n").lines().forEach(line -> screen.append(PlainText.escape(line) + "\033[K\r\033[B"));
        String last = frame.warning().isEmpty() ? frame.summary() : frame.warning();
        return screen + "\033[J" + PlainText.escape(last) + "\033[K\033[?7h";
    }
}

package dev.rollcall.agent.testing.bench.load;

import dev.rollcall.agent.cli.BinaryPrintWriter;
import java.io.PrintWriter;
import java.util.Locale;

/** A progress bar on the last line of a terminal, erased when the load is complete. */
public final class ProgressBar implements ProgressListener {
    private static final int WIDTH = 40;
    private static final String ERASE_LINE = "\r\033[K";

    private final PrintWriter terminal;
    private final String unit;
    private long shownPercent = -1;

    private ProgressBar(PrintWriter terminal, String unit) {
        this.terminal = terminal;
        this.unit = unit;
    }

    /** Returns a bar if standard error is a terminal, else {@link ProgressListener#NONE}. */
    public static ProgressListener of(PrintWriter terminal, String unit) {
        return BinaryPrintWriter.isTerminal(2) ? new ProgressBar(terminal, unit) : NONE;
    }

    @Override
    public void update(long done, long total) {
        long percent = total == 0 ? 100 : Math.min(100, done * 100 / total);
        if (percent != shownPercent) {
            shownPercent = percent;
            terminal.print(done >= total ? ERASE_LINE : "\r" + bar(done, total, unit));
            terminal.flush();
        }
    }

    static String bar(long done, long total, String unit) {
        int full = (int) (total == 0 ? WIDTH : Math.min(WIDTH, done * WIDTH / total));
        return String.format(
                Locale.ROOT, "[%s%s] %,d of %,d %s", "=".repeat(full), " ".repeat(WIDTH - full), done, total, unit);
    }
}

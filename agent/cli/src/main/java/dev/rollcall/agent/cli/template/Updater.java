package dev.rollcall.agent.cli.template;

import dev.rollcall.client.balance.Backoff;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Renders a template whenever its lists change. Only {@link #stop} and {@link #reload} may be called by other threads. */
public final class Updater {
    private static final long FOREVER = Long.MAX_VALUE;
    /** A burst of changes delays an update by at most this many quiet times. */
    private static final int MAX_QUIET_TIMES = 10;

    private final Path source;
    private final boolean resilience;
    private final TemplateFeeds feeds;
    private final Consumer<String> report;
    private final Backoff retries = new Backoff(1_000, 30_000, new Random());
    private final AtomicBoolean reload = new AtomicBoolean();
    private volatile boolean stopped;

    /** Whether the file has had a result of this run. Errors before that end the command. */
    private boolean started;

    private String lastError = "";

    public Updater(Path source, boolean resilience, TemplateFeeds feeds, Consumer<String> report) {
        this.source = source;
        this.resilience = resilience;
        this.feeds = feeds;
        this.report = report;
    }

    /**
     * Returns the result with the current lists. Fails if no agent sends one of them.
     *
     * @param outputName empty without a file
     * @param inFile whether the result will replace an earlier one
     */
    public String renderOnce(String outputName, boolean inFile) throws IOException, InterruptedException {
        ConfigTemplate template = read(outputName);
        while (true) {
            String text = feeds.render(template, inFile);
            if (text != null) {
                feeds.reportOutage();
                return text;
            }
            String problem = feeds.whyMissing();
            if (problem != null) {
                throw new IOException(problem);
            }
            feeds.awaitChange(FOREVER);
        }
    }

    /**
     * Keeps the file up to date until {@link #stop}.
     *
     * @param quiet time without a change that ends a burst
     */
    public void follow(OutputFile file, Duration quiet) throws IOException, InterruptedException {
        ConfigTemplate template = read(file.name());
        while (!stopped) {
            if (reload.getAndSet(false)) {
                template = readAgain(template, file);
            }
            feeds.reportOutage();
            boolean failed = !update(template, file);
            if (feeds.awaitChange(failed ? TimeUnit.MILLISECONDS.toNanos(retries.nextDelayMs()) : FOREVER) && started) {
                awaitQuiet(quiet);
            }
        }
    }

    /** Returns false if it has to be repeated. */
    private boolean update(ConfigTemplate template, OutputFile file) throws IOException, InterruptedException {
        try {
            String text = feeds.render(template, !started && file.hasContent());
            if (text != null && file.write(text)) {
                report.accept("wrote " + file);
            }
            started |= text != null;
            lastError = "";
        } catch (IOException e) {
            if (!started) {
                throw e;
            }
            String error = String.valueOf(e.getMessage());
            if (!error.equals(lastError)) {
                report.accept(error + "; " + file + " is unchanged");
            }
            lastError = error;
        }
        try {
            file.runPendingCommand();
        } catch (IOException e) {
            report.accept(e.getMessage() + "; trying again");
            return false;
        }
        if (lastError.isEmpty()) {
            retries.reset();
        }
        return lastError.isEmpty();
    }

    private ConfigTemplate read(String outputName) throws IOException {
        return ConfigTemplate.read(source, outputName).withResilience(resilience);
    }

    private ConfigTemplate readAgain(ConfigTemplate current, OutputFile file) {
        try {
            return read(file.name());
        } catch (IOException e) {
            report.accept(e.getMessage() + "; keeping the last template");
            return current;
        }
    }

    private void awaitQuiet(Duration quiet) throws InterruptedException {
        long start = System.nanoTime();
        Duration left = quiet.multipliedBy(MAX_QUIET_TIMES);
        while (!stopped
                && !left.isNegative()
                && feeds.awaitChange((left.compareTo(quiet) < 0 ? left : quiet).toNanos())) {
            left = quiet.multipliedBy(MAX_QUIET_TIMES).minusNanos(System.nanoTime() - start);
        }
    }

    /** Ends {@link #follow} after the current write and command. */
    public void stop() {
        stopped = true;
        feeds.wake();
    }

    /** Reads the template again. */
    public void reload() {
        reload.set(true);
        feeds.wake();
    }
}

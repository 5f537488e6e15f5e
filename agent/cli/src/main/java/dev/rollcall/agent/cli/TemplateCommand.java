package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.template.OutputFile;
import dev.rollcall.agent.cli.template.TemplateFeeds;
import dev.rollcall.agent.cli.template.Updater;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.process.Signals;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "template",
        modelTransformer = LastingCommand.WithoutFormat.class,
        description = {
            "Keeps a file up to date with the instances of services.",
            "The template is written in FreeMarker, with the functions service(NAME), resolved(NAME), standby(NAME)"
                    + " and services(). SIGHUP reads it again."
        },
        footer = {"", "Example: rollcall template web.ftl --to web.conf --exec 'nginx -s reload'"})
final class TemplateCommand extends LastingCommand {
    private static final String NAMES = "ROLLCALL_TEMPLATE_NAMES";

    @Parameters(paramLabel = "FILE", description = "the template")
    private Path template = Path.of("");

    @Option(names = "--to", paramLabel = "OUT", description = "file to write (default with --once: standard output)")
    private @Nullable Path to;

    @Option(
            names = "--exec",
            paramLabel = "COMMAND",
            description = "shell command to run after each change; it is repeated until it succeeds")
    private @Nullable String exec;

    @Option(
            names = "--exec-timeout",
            paramLabel = "TIME",
            description = "time after which that command is killed (default: 30s)")
    private @Nullable Duration execTimeout;

    @Option(names = "--once", description = "writes the file once and exits")
    private boolean once;

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "writes after this time without a change, and at the latest after ten times as long"
                    + " (default: 200ms)")
    private @Nullable Duration wait;

    @Option(
            names = "--empty-delay",
            paramLabel = "TIME",
            description =
                    "time for which an empty list must last if it is the first one of a connection (default: 10s)")
    private Duration emptyDelay = Duration.ofSeconds(10);

    @Option(
            names = "--names",
            paramLabel = "registered|labels",
            description = "whether services() returns the names as registered, or their DNS labels (default: $" + NAMES
                    + ", or registered)")
    private @Nullable String names;

    @Mixin
    private ResilienceOption resilience = new ResilienceOption();

    @Override
    public Integer call() throws InterruptedException {
        requireConsistentOptions();
        TemplateFeeds.Names serviceNames = serviceNames();
        HostResolver.shortenJvmCache();
        List<TemplateFeeds.Agent> agents = new ArrayList<>();
        endpoints().forEach(endpoint -> agents.add(path -> open(endpoint, path)));
        request(http -> http); // Wrong certificates and passwords are errors at the start.
        try (TemplateFeeds feeds = new TemplateFeeds(agents, serviceNames, emptyDelay, this::report)) {
            Updater updater = new Updater(template, resilience.isOn(), feeds, this::report);
            if (to == null) {
                out().print(updater.renderOnce("", false));
                return 0;
            }
            OutputFile file = new OutputFile(to, exec, execTimeout == null ? Duration.ofSeconds(30) : execTimeout);
            boolean sameFile = Files.exists(to) && Files.exists(template) && Files.isSameFile(template, to);
            refuseIf(sameFile, "--to is the template itself");
            if (once) {
                file.write(updater.renderOnce(file.name(), file.hasContent()));
                file.runPendingCommand();
            } else {
                List.of("TERM", "INT").forEach(signal -> Signals.handle(signal, updater::stop));
                Signals.handle("HUP", updater::reload);
                updater.follow(file, wait == null ? Duration.ofMillis(200) : wait);
            }
            return 0;
        } catch (IOException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        }
    }

    private TemplateFeeds.Names serviceNames() {
        String text = (names == null ? variable(NAMES) : names).strip();
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "", "registered" -> TemplateFeeds.Names.REGISTERED;
            case "labels" -> TemplateFeeds.Names.LABELS;
            default ->
                throw usage((names == null ? NAMES : "--names") + ": '" + text + "' has to be registered or labels");
        };
    }

    private void requireConsistentOptions() {
        refuseIf(to == null && !once, "give --to, or --once to print the result");
        refuseIf(to == null && exec != null, "--exec needs --to");
        refuseIf(exec != null && exec.isBlank(), "--exec is empty");
        boolean uselessTimeout = execTimeout != null && (exec == null || execTimeout.isZero());
        refuseIf(uselessTimeout, "--exec-timeout needs --exec, and must not be 0");
        refuseIf(wait != null && once, "--wait and --once contradict each other");
    }

    private InputStream open(StoreEndpoint endpoint, String path) throws IOException {
        try {
            return request(http -> http.events(endpoint, path));
        } catch (CommandException e) {
            throw new IOException(e.line(), e);
        }
    }
}

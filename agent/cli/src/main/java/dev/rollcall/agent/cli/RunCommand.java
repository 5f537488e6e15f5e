package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.help.Suggestions;
import dev.rollcall.agent.cli.run.OwnAgent;
import dev.rollcall.agent.cli.run.ProcessRegistration;
import dev.rollcall.agent.cli.run.Supervisor;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.HostName;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.InvitationText;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;

@Command(
        name = "run",
        modelTransformer = RunCommand.WithAgentFlags.class,
        customSynopsis = "rollcall run --service NAME --service-port PORT [OPTIONS] -- COMMAND..",
        description = {
            "Registers a process while it runs.",
            "On SIGTERM, SIGINT or SIGQUIT, drains the process and then signals it. Returns its exit code.",
            "Uses the agent of this host. With --join, it starts an agent of its own, and takes the flags of one."
        },
        footer = {"", "Example: rollcall run --service web --service-port 8080 -- ./server --port 8080"})
final class RunCommand extends LastingCommand {
    private static final List<String> OF_OWN_AGENT =
            List.of("--join", "--join-file", "--name", "--data-dir", "--listen-client-urls");

    @Mixin
    private ServiceOptions service = new ServiceOptions();

    @Option(
            names = "--join",
            paramLabel = "INVITATION|HOST:PORT,..",
            description =
                    "starts an agent that joins with this invitation, or connects to these members (default: $ROLLCALL_JOIN)")
    private @Nullable String join;

    @Option(
            names = "--join-file",
            paramLabel = "FILE",
            description = "the same with the invitation in a file (default: $ROLLCALL_JOIN_FILE)")
    private @Nullable String joinFile;

    @Option(names = "--name", paramLabel = "NAME", description = "name of that agent (default: HOST-SERVICE-PORT)")
    private @Nullable String agentName;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "directory of that agent (default: with an invitation, one in ~/.local/state/rollcall; else a temporary one)")
    private @Nullable String dataDirectory;

    @Option(names = "--listen-client-urls", paramLabel = "URL,..", description = "ports of that agent (default: none)")
    private @Nullable String listenUrls;

    @Parameters(paramLabel = "COMMAND", description = "the program and its arguments, after --")
    private List<String> words = new ArrayList<>();

    /** Collects unknown options and their values in order, before the words of the command. */
    static final class WithAgentFlags extends WithoutFormat {
        @Override
        public CommandSpec transform(CommandSpec spec) {
            spec.parser().unmatchedOptionsArePositionalParams(true).posixClusteredShortOptionsAllowed(false);
            return super.transform(spec);
        }
    }

    @Override
    public Integer call() {
        ParseResult parsed = spec().commandLine().getParseResult();
        List<String> given = parsed.originalArgs();
        List<String> command = given.subList(given.indexOf("--") + 1, given.size());
        if (!given.contains("--") || command.isEmpty() || command.get(0).isEmpty()) {
            throw usage("the command is missing: write it after --");
        }
        List<String> agentFlags = words.subList(0, words.size() - command.size());
        boolean variables = !parsed.hasMatchedOption("--endpoints");
        String members = variables ? orVariable(join, "ROLLCALL_JOIN") : join;
        String file = variables ? orVariable(joinFile, "ROLLCALL_JOIN_FILE") : joinFile;
        ProcessRegistration registration = members == null && file == null
                ? local(parsed, agentFlags)
                : own(parsed, cluster(members, file), agentFlags);
        try {
            return new Supervisor(registration, this::report).run(command);
        } catch (CompletionException e) {
            report(String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
            return e.getCause() instanceof OwnAgent.NotStartedException ended ? Math.max(1, ended.exitCode) : 1;
        }
    }

    private ProcessRegistration local(ParseResult parsed, List<String> agentFlags) {
        if (!agentFlags.isEmpty()) {
            String word = agentFlags.get(0).split("=", 2)[0];
            refuseIf(!word.startsWith("-"), "'" + word + "' is no option: write the command after --");
            String meant = Suggestions.of(spec(), word);
            String advice = meant == null ? "the flags of an agent need --join" : "try " + meant;
            throw usage("unknown option '" + word + "': " + advice);
        }
        for (String option : OF_OWN_AGENT) {
            refuseIf(parsed.hasMatchedOption(option), option + " needs --join");
        }
        refuseIf(endpoints().size() != 1, "run needs exactly one agent: set --endpoints");
        InetAddress agent = new InetSocketAddress(endpoints().get(0).host(), 0).getAddress();
        Optional<String> own = Optional.ofNullable(agent)
                .map(InetAddress::getHostAddress)
                .filter(HostAddress::isUnassigned)
                .flatMap(HostAddress::localAddressFor);
        return new LocalRegistration(this, parse("", () -> {
            own.ifPresent(service::forRemoteAgent);
            return service.validate();
        }));
    }

    private OwnAgent.Join cluster(@Nullable String members, @Nullable String file) {
        List<String> parts = new ArrayList<>(members == null ? List.of() : List.of(members.split(",", -1)));
        boolean invited = file != null || parts.stream().anyMatch(InvitationLine::isOne);
        parts.replaceAll(part -> InvitationLine.isOne(part) ? invitationOfHost("--join: ", part) : part);
        if (file != null) {
            try {
                Path path = Path.of(file);
                parts.add(invitationOfHost("--join-file: ", TextFile.read(path, 1)));
            } catch (IOException e) {
                throw usage("--join-file: " + e.getMessage());
            }
        }
        return new OwnAgent.Join(String.join(",", parts), invited);
    }

    private String invitationOfHost(String option, String text) {
        InvitationText invitation = parse(option, () -> InvitationLine.parse(text));
        refuseIf(
                invitation.getKind() != HolderKind.HOST,
                option
                        + "this invitation is not for the agent of a command: use one of 'rollcall invite --services NAME'");
        return InvitationLine.encode(invitation);
    }

    private ProcessRegistration own(ParseResult parsed, OwnAgent.Join cluster, List<String> agentFlags) {
        List<String> flags = new ArrayList<>();
        // An agent without a name has that of its host, which other agents of this host would share.
        String name = orVariable(agentName, "ROLLCALL_NAME");
        flags.add("--name=" + (name != null ? name : HostName.of(Map.of()) + "-" + parse("", service::id)));
        CommandSpec ofService = Objects.requireNonNull(spec().mixins().get("service"));
        for (OptionSpec option : parsed.matchedOptionsSet()) {
            if (ofService.findOption(option.longestName()) != null) {
                option.originalStringValues().forEach(value -> flags.add(option.longestName() + "=" + value));
            } else if (!OF_OWN_AGENT.contains(option.longestName())) {
                throw usage(option.longestName()
                        + " contradicts --join: an agent takes --certs-dir and --agent-user, or an invitation");
            }
        }
        for (String refused : List.of("role", "init", "config-file", "help", "version")) {
            refuseIf(has(agentFlags, refused), "--" + refused + " is not for the agent of a command");
        }
        if (!has(agentFlags, "log-level") && orVariable(null, "ROLLCALL_LOG_LEVEL") == null) {
            flags.add("--log-level=warn");
        }
        flags.addAll(agentFlags);
        String directory = orVariable(dataDirectory, "ROLLCALL_DATA_DIR");
        String urls = orVariable(listenUrls, "ROLLCALL_LISTEN_CLIENT_URLS");
        return new OwnAgent(cluster, flags, directory == null ? null : Path.of(directory), urls, this::report);
    }

    private static boolean has(List<String> flags, String name) {
        return flags.stream().anyMatch(flag -> flag.matches("--?" + name + "(=.*)?"));
    }

    private @Nullable String orVariable(@Nullable String given, String variable) {
        String value = variable(variable).strip();
        return given != null || value.isEmpty() ? given : value;
    }
}

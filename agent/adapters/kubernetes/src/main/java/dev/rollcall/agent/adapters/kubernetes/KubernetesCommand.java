package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.agent.cli.ExternalCommand;
import dev.rollcall.agent.cli.RemoteCommand;
import dev.rollcall.client.syntax.Authority;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.platform.settings.GoDuration;
import dev.rollcall.registry.platform.settings.Values;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The commands for Kubernetes. Their help needs no class of its client. */
@Command(
        name = "kubernetes",
        description = "Joins a Kubernetes cluster with the registry.",
        subcommands = KubernetesCommand.SyncCommand.class,
        footer = {"", "Example: rollcall kubernetes sync --endpoints rollcall:2379"})
public final class KubernetesCommand implements ExternalCommand {
    @Command(
            name = "sync",
            description = {
                "Keeps Services and the registry equal until it is stopped.",
                "The endpoints of a Service with the annotation rollcall.dev/register become instances. A Service with rollcall.dev/target gets the instances of that target."
            },
            footer = {"", "Example: rollcall kubernetes sync --cluster eu-1 --namespaces shop"})
    static final class SyncCommand extends RemoteCommand implements Runnable {
        /** Its suffix has to fit into the value of a label. */
        private static final int MAX_CLUSTER_LENGTH = 50;

        /** Half of it has to be longer than an election. */
        private static final int MIN_EXPIRY_SECONDS = 15;

        /** An endpoint is held as a slice, an instance and a record, and twice during a list. */
        private static final int ENDPOINT_BYTES = 5 << 10;

        @Option(
                names = "--cluster",
                paramLabel = "NAME",
                description = "name of the Kubernetes cluster; each needs its own (default: ${DEFAULT-VALUE})")
        private String cluster = "kubernetes";

        @Option(
                names = "--namespaces",
                paramLabel = "NAME,..",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                description = "only these namespaces (default: all)")
        private List<String> namespaces = List.of();

        @Option(
                names = "--direction",
                paramLabel = "both|in|out",
                description = "in registers Services, out writes EndpointSlices (default: ${DEFAULT-VALUE})")
        private SyncOptions.Direction direction = SyncOptions.Direction.both;

        @Option(
                names = "--expire-after",
                paramLabel = "DURATION",
                description = "how long the instances stay when no sync runs (default: ${DEFAULT-VALUE})")
        private String expireAfter = "1h";

        @Option(
                names = "--kubeconfig",
                paramLabel = "FILE",
                description =
                        "cluster and user (default: $KUBECONFIG, else ~/.kube/config, else the service account of the pod)")
        private @Nullable Path kubeconfig;

        @Option(
                names = "--listen",
                paramLabel = "[HOST:]PORT",
                description = "serves /livez, /readyz and /metrics there")
        private @Nullable String listen;

        @Override
        public void run() {
            refuseIf(json(), "the sync prints no result: leave out --json and --write-out");
            refuseIf(
                    !DnsLabel.isLegal(cluster) || cluster.length() > MAX_CLUSTER_LENGTH,
                    "--cluster: use 1 to " + MAX_CLUSTER_LENGTH + " lower-case letters, digits and inner hyphens");
            List<String> scope =
                    namespaces.stream().map(String::strip).distinct().toList();
            boolean legal = scope.stream().allMatch(DnsLabel::isLegal);
            refuseIf(!legal, "--namespaces: give names in lower case, separated by commas");
            Duration expiry = Objects.requireNonNullElse(GoDuration.parse(expireAfter), Duration.ZERO);
            boolean tooShort = expiry.toSeconds() < MIN_EXPIRY_SECONDS;
            refuseIf(tooShort, "--expire-after: give " + MIN_EXPIRY_SECONDS + "s or more, such as 30m or 24h");
            String given = listen == null ? null : listen.replaceFirst("^:?(?=\\d+$)", "0.0.0.0:");
            Authority address = given == null
                    ? null
                    : parse("--listen: ", () -> Authority.parse(given).requirePort());
            int maxEndpoints = (int) (Runtime.getRuntime().maxMemory() / ENDPOINT_BYTES);
            boolean hasUser = Stream.of("--user", "--token", "--cert")
                    .anyMatch(name -> spec().findOption(name).getValue() != null);
            SyncOptions options = new SyncOptions(cluster, scope, direction, expiry, maxEndpoints, hasUser);
            try {
                SyncProcess.run(options, kubeconfig, address, this::lastingBackend);
            } catch (IllegalArgumentException invalid) {
                throw usage(String.valueOf(invalid.getMessage()));
            }
        }
    }
}

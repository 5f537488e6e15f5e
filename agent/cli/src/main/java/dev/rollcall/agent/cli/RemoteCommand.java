package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.client.Endpoint;
import dev.rollcall.agent.tls.TlsCredentials;
import io.vertx.core.json.JsonObject;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Base class of commands that connect to an agent: endpoints, certificates and output format. */
public abstract class RemoteCommand implements Callable<Integer> {
    /** Output format. */
    enum Format {
        table,
        json
    }

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--endpoints",
            paramLabel = "URL,..",
            description = "agents to connect to; the first available one is used (default: $ROLLCALL_ENDPOINTS,"
                    + " else $ETCDCTL_ENDPOINTS, else ${DEFAULT-VALUE})")
    private String endpoints = Commands.DEFAULT_ENDPOINT;

    @Option(
            names = {"-w", "--write-out"},
            paramLabel = "FORMAT",
            description = "output format: table or json (default: ${DEFAULT-VALUE})")
    private Format format = Format.table;

    @Mixin
    private TlsOptions tls = new TlsOptions();

    /** The endpoints. An invalid one is a usage error. */
    protected final List<Endpoint> endpoints() {
        try {
            return tls.parse(endpoints);
        } catch (IllegalArgumentException e) {
            throw new CommandLine.ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
    }

    /** Certificates for endpoints with TLS; null to trust the authorities of the system. */
    protected final @Nullable TlsCredentials tls() {
        return tls.credentials();
    }

    final AgentHttp agentHttp() {
        return new AgentHttp(endpoints(), tls());
    }

    final BlockingEtcdClient etcdClient() {
        return new BlockingEtcdClient(endpoints(), tls());
    }

    /** Sends one request of the etcd API, on a connection of its own. */
    final <T extends Message> T send(EtcdMethod method, Message request, Parser<T> parser) {
        try (BlockingEtcdClient calls = etcdClient()) {
            return calls.call(method, request, parser);
        }
    }

    protected final boolean json() {
        return format == Format.json;
    }

    protected final PrintWriter out() {
        return spec.commandLine().getOut();
    }

    /** Prints the result of a command in the selected format. */
    final void printResult(JsonObject asJson, String asText) {
        out().println(json() ? asJson.encode() : asText);
    }

    /** Prints a key or value, which need not be valid text. */
    final void println(ByteString line) {
        if (out() instanceof BinaryPrintWriter lines) {
            lines.println(line);
        } else {
            out().println(line.toStringUtf8());
        }
    }

    protected final PrintWriter err() {
        return spec.commandLine().getErr();
    }

    /** Name of the command. */
    protected final String name() {
        return spec.name();
    }

    final void requireNotNegative(String option, long value) {
        if (value < 0) {
            throw usage(option + " must not be negative");
        }
    }

    /** Creates a usage error. */
    protected final CommandLine.ParameterException usage(String message) {
        return new CommandLine.ParameterException(spec.commandLine(), message);
    }
}

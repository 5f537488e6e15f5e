package dev.rollcall.agent.cli;

import dev.rollcall.agent.base.GoDuration;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.TypeConversionException;

/** Base class of commands that outlast logins, certificates and restarts of their agent. */
abstract class LastingCommand extends RemoteCommand implements Callable<Integer> {
    private static final int UNAUTHORIZED = 401;

    private @Nullable AgentHttp http;

    /** Removes the options for the output format, since these commands print no result. */
    static class WithoutFormat implements IModelTransformer {
        @Override
        public CommandSpec transform(CommandSpec spec) {
            List.of("--write-out", "--json").forEach(name -> spec.remove(spec.findOption(name)));
            return spec;
        }
    }

    /** Reads a time such as {@code 500ms}. */
    static final class Time implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            Duration time = GoDuration.parse(text);
            if (time == null) {
                throw new TypeConversionException("'" + text + "' is not a time such as 500ms, 10s or 2m");
            }
            return time;
        }
    }

    /** Sends a request. After a failure the certificates are read again, and a refused login is repeated. Thread-safe. */
    final <T> T request(Function<AgentHttp, T> request) {
        AgentHttp used = client();
        try {
            return request.apply(used);
        } catch (CommandException e) {
            discard(used, e);
            if (e.httpStatus() != UNAUTHORIZED) {
                throw e;
            }
            return request.apply(client());
        }
    }

    private synchronized AgentHttp client() {
        if (http == null) {
            http = agentHttp();
        }
        return http;
    }

    private synchronized void discard(AgentHttp used, CommandException failure) {
        if (used.equals(http)) {
            http = null;
            if (failure.httpStatus() == UNAUTHORIZED) {
                forgetToken();
            }
        }
    }
}

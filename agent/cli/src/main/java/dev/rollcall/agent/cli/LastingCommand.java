package dev.rollcall.agent.cli;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;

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

    @Override
    SavedIdentity.Scope scope() {
        return SavedIdentity.Scope.NONE;
    }
}

package dev.rollcall.agent.transport.http;

import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.registry.platform.settings.Booleans;
import dev.rollcall.registry.platform.settings.Spelling;
import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters that a route takes. A request is obeyed whole or refused: a change may have no other parameter, and a read
 * none that looks like a condition. Names are in lower case, and match in any case, as Vert.x reads them.
 *
 * @param single those that have one value
 * @param repeatable those that may have several
 * @param foreign those that select something on other routes, so that a read must not drop them
 */
public record Parameters(List<String> single, List<String> repeatable, List<String> foreign) {
    public static final Parameters NONE = of();

    /** Each of them limits or alters a change, and no route evaluates it. */
    private static final List<String> CONDITIONS =
            List.of("If-Match", "If-None-Match", "If-Unmodified-Since", "Content-Range", "X-HTTP-Method-Override");

    private static final int MAX_QUOTED = 64;

    public static Parameters of(String... single) {
        return new Parameters(List.of(single), List.of(), List.of());
    }

    /** Adds parameters that have one value. */
    public Parameters and(String... names) {
        return new Parameters(both(single, List.of(names)), repeatable, foreign);
    }

    /** Adds parameters that may have several values. */
    public Parameters andRepeatable(List<String> names) {
        return new Parameters(single, both(repeatable, names), foreign);
    }

    /** Adds names that a read refuses, unless the route takes them. */
    public Parameters refusing(List<String> names) {
        return new Parameters(single, repeatable, both(foreign, names));
    }

    /**
     * Checks a request that changes something.
     *
     * @throws RejectedException if a parameter is unknown or repeated, or a header has a condition
     */
    public void checkChange(RoutingContext context) {
        for (String header : CONDITIONS) {
            if (context.request().headers().contains(header)) {
                throw new RejectedException(
                        400, "the header " + header + " is not supported, so nothing was changed: remove it");
            }
        }
        check(queryOf(context), true);
    }

    /**
     * Checks a request that only reads. A parameter that resembles no condition passes, such as a cache buster.
     *
     * @throws RejectedException if a parameter is misspelt, belongs to another route, or has two values
     */
    public void checkRead(RoutingContext context) {
        checkRead(queryOf(context));
    }

    /** @param given the parameters of the query alone */
    public void checkRead(MultiMap given) {
        check(given, false);
    }

    public List<String> names() {
        return both(single, repeatable);
    }

    /** The parameters of the request also have those of its path. */
    private static MultiMap queryOf(RoutingContext context) {
        return context.request().query() == null ? MultiMap.caseInsensitiveMultiMap() : context.queryParams();
    }

    private void check(MultiMap given, boolean change) {
        if (given.isEmpty()) {
            return;
        }
        for (String written : given.names()) {
            String name = written.toLowerCase(Locale.ROOT);
            if (single.contains(name)) {
                List<String> values = given.getAll(name);
                if (values.size() > 1 && (change || Set.copyOf(values).size() > 1)) {
                    throw new RejectedException(400, "the parameter " + name + " is repeated: give it once");
                }
            } else if (!repeatable.contains(name)) {
                List<String> known = names();
                String meant = Spelling.variantOf(name, known);
                if (change || meant != null || isForeign(name)) {
                    throw unknown(written, meant, known);
                }
            }
        }
    }

    private boolean isForeign(String name) {
        return foreign.contains(name) || (name.endsWith("s") && foreign.contains(name.substring(0, name.length() - 1)));
    }

    private static RejectedException unknown(String name, @Nullable String meant, List<String> known) {
        String step = meant != null
                ? "write " + meant
                : "remove it; this route takes " + (known.isEmpty() ? "none" : String.join(", ", known));
        String quoted = name.substring(0, Math.min(name.length(), MAX_QUOTED));
        return new RejectedException(400, "unknown parameter \"" + quoted + "\": " + step);
    }

    private static List<String> both(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /**
     * Returns a boolean parameter: false if it is absent, and true if it has no value.
     *
     * @throws RejectedException if it has another value
     */
    public static boolean flag(RoutingContext context, String name) {
        return flag(RequestHead.of(context), name);
    }

    public static boolean flag(RequestHead request, String name) {
        String text = request.param(name, "false");
        Boolean value = text.isEmpty() ? Boolean.TRUE : Booleans.parse(text);
        if (value == null) {
            throw invalid(name);
        }
        return value;
    }

    /** Like {@link #flag}, but accepts only {@code true} and {@code false}, because {@code wait=1} could mean a time. */
    public static boolean exactFlag(RoutingContext context, String name) {
        return exactFlag(RequestHead.of(context), name);
    }

    public static boolean exactFlag(RequestHead request, String name) {
        boolean value = flag(request, name);
        if (!request.param(name, "false").equals(Boolean.toString(value))) {
            throw invalid(name);
        }
        return value;
    }

    private static RejectedException invalid(String name) {
        return new RejectedException(400, "Invalid value for ?" + name + ": use true or false");
    }

    /**
     * Mounts the first route of a router, which refuses a malformed URL. An error in lazy decoding would occur in the middle of a handler.
     *
     * @param wellFormed gets the other requests
     */
    public static void mountUrlCheck(Router router, Handler<RoutingContext> wellFormed) {
        router.errorHandler(400, Parameters::malformedUrl);
        router.route().handler(context -> {
            try {
                context.normalizedPath();
                if (context.request().query() != null) {
                    context.request().params();
                }
            } catch (IllegalArgumentException malformed) {
                malformedUrl(context);
                return;
            }
            if (context.request().headers().getAll("Host").size() > 1) {
                Problem.send(context, 400, "the request has more than one Host header");
                return;
            }
            wellFormed.handle(context);
        });
    }

    private static void malformedUrl(RoutingContext context) {
        Problem.send(context, 400, "the URL is malformed: % must be followed by two hexadecimal digits");
    }
}

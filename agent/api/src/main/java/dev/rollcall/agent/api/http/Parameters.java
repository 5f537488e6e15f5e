package dev.rollcall.agent.api.http;

import dev.rollcall.agent.api.http.body.RejectedException;
import dev.rollcall.agent.base.Booleans;
import io.vertx.ext.web.RoutingContext;

/** Reads the parameters of requests. */
public final class Parameters {
    private Parameters() {}

    /**
     * Returns a boolean parameter: false if it is absent, and true if it has no value.
     *
     * @throws RejectedException if it has another value
     */
    public static boolean flag(RoutingContext context, String name) {
        String text = context.request().getParam(name, "false");
        Boolean value = text.isEmpty() ? Boolean.TRUE : Booleans.parse(text);
        if (value == null) {
            throw invalid(name);
        }
        return value;
    }

    /** Like {@link #flag}, but accepts only {@code true} and {@code false}, because {@code wait=1} could mean a time. */
    public static boolean exactFlag(RoutingContext context, String name) {
        String text = context.request().getParam(name, "false");
        if (!text.equals(Boolean.toString(flag(context, name)))) {
            throw invalid(name);
        }
        return flag(context, name);
    }

    private static RejectedException invalid(String name) {
        return new RejectedException(400, "Invalid value for ?" + name + ": use true or false");
    }
}

package dev.rollcall.agent.http;

import dev.rollcall.agent.base.Booleans;
import dev.rollcall.agent.http.body.RejectedException;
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
            throw new RejectedException(400, "Invalid value for ?" + name + ": use true or false");
        }
        return value;
    }
}

package dev.rollcall.agent.testing.it.agreement;

/**
 * What a reader is asked for, in the notation of each API.
 *
 * @param tag empty for all instances
 * @param port empty for the default port
 * @param shares whether readers of records give the share of the traffic instead of the own weight
 * @param site empty for none
 */
record Asked(String name, String tag, String port, boolean shares, String site) {
    Asked(String name, String tag, String port, boolean shares) {
        this(name, tag, port, shares, "");
    }

    Asked at(String other) {
        return new Asked(name, tag, port, shares, other);
    }

    static Asked whole(String name) {
        return new Asked(name, "", "", false);
    }

    String target() {
        return optional("%s.", tag)
                + name
                + optional(name.contains(".") ? ".service.%s" : "@%s", site)
                + optional(":%s", port);
    }

    String parameters() {
        return optional("&tag=%s", tag) + optional("&port=%s", port) + optional("&site=%s", site);
    }

    String dnsName() {
        return optional("_%s._tcp.", port) + optional("%s.", tag) + name + optional(".service.%s.rollcall.", site);
    }

    private static String optional(String pattern, String value) {
        return value.isEmpty() ? "" : pattern.replace("%s", value);
    }
}

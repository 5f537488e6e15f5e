package dev.rollcall.agent.process.agreement;

/**
 * What a reader is asked for, in the notation of each API.
 *
 * @param tag empty for all instances
 * @param port empty for the default port
 * @param shares whether readers of records give the share of the traffic instead of the own weight
 */
record Asked(String name, String tag, String port, boolean shares) {
    static Asked whole(String name) {
        return new Asked(name, "", "", false);
    }

    String target() {
        return optional("%s.", tag) + name + optional(":%s", port);
    }

    String parameters() {
        return optional("&tag=%s", tag) + optional("&port=%s", port);
    }

    String dnsName() {
        return optional("_%s._tcp.", port) + optional("%s.", tag) + name;
    }

    private static String optional(String pattern, String value) {
        return value.isEmpty() ? "" : pattern.replace("%s", value);
    }
}

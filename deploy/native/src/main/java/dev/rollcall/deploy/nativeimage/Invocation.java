package dev.rollcall.deploy.nativeimage;

import dev.rollcall.agent.server.config.flags.ConfigLoader;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the arguments and variables ask for, as far as the runtime has to know it. The loader of the configuration cannot tell,
 * because it checks limits against the size of the heap.
 */
record Invocation(List<String> args, Map<String, String> variables) {
    private static final Set<String> ONLY_PRINTING = Set.of("-h", "-help", "--help", "-version", "--version");

    enum Role {
        COMMAND,
        VOTER,
        CLIENT,
        /** An agent whose role can change, or stands in a file. */
        EITHER
    }

    Role role() {
        boolean agent = args.isEmpty()
                ? ConfigLoader.hasAgentVariables(variables)
                : is("agent") || args.get(0).startsWith("-");
        if (!agent || args.stream().anyMatch(ONLY_PRINTING::contains)) {
            return Role.COMMAND;
        }
        if (has("config-file") || value("role").equalsIgnoreCase("auto")) {
            return Role.EITHER;
        }
        return has("join") ? Role.CLIENT : Role.VOTER;
    }

    boolean is(String command) {
        return !args.isEmpty() && args.get(0).equals(command);
    }

    /** Whether one of these flags of an agent is given, as an argument or a variable. */
    boolean has(String... flags) {
        return Stream.of(flags).anyMatch(flag -> !value(flag).isEmpty());
    }

    private String value(String flag) {
        for (int i = args.size() - 1; i >= 0; i--) {
            String[] parts = args.get(i).split("=", 2);
            if (parts[0].equals("--" + flag) || parts[0].equals("-" + flag)) {
                return parts.length > 1 ? parts[1] : i + 1 < args.size() ? args.get(i + 1) : "true";
            }
        }
        String name = flag.toUpperCase(Locale.ROOT).replace('-', '_');
        return variables
                .getOrDefault("ROLLCALL_" + name, variables.getOrDefault("ETCD_" + name, ""))
                .strip();
    }
}

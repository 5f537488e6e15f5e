package dev.rollcall.agent.server.config.flags;

import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.EnvFile;
import dev.rollcall.registry.platform.settings.Spelling;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses environment variables that are meant for Rollcall, but that nothing reads.
 *
 * <p>All names that begin with {@code ROLLCALL_} belong to Rollcall, so each has to be known: a guess such as {@code
 * ROLLCALL_TLS_DIR} resembles no flag. Other names, such as {@code ETCD_*}, are shared with other programs. They are refused only
 * if they resemble a variable that is not set. Messages contain no values, which can be secrets.
 */
public final class Variables {
    static final String OURS = "ROLLCALL_";
    static final String ETCD = "ETCD_";
    private static final String ETCDCTL = "ETCDCTL_";

    /** Options of the commands, which also read them with the prefix of etcdctl. */
    private static final List<String> OF_COMMANDS = List.of(
            "ENDPOINTS",
            "USER",
            "PASSWORD",
            "TOKEN",
            "CACERT",
            "CERT",
            "KEY",
            "INSECURE_SKIP_TLS_VERIFY",
            "INSECURE_TRANSPORT");

    /** Variables of the launcher, of the image, of command checks and of single commands. */
    private static final List<String> OF_TOOLS =
            List.of("JAVA_OPTS", "READY_FILE", "CHECK_RUN", "DRAIN_UNTIL_RESTART", "TEMPLATE_NAMES", "CONTEXT");

    /** The properties of the Spring starter as Spring reads them from variables, and what Dockerfiles say about an installation. */
    private static final Pattern OF_APPLICATIONS = Pattern.compile("ENABLED|AGENTS(_\\d+_?)?|(CA|CERT|KEY)_?FILE"
            + "|CACHE_?DIRECTORY|FIRST_?LIST_?TIMEOUT|MAX_?TARGETS|RESILIENCE|REGISTRATION_.+|VERSION|HOME");

    /** Bitnami's scripts pass this file to etcd as {@code --config-file}, if it exists. */
    private static final String OF_BITNAMI = "ETCD_CONF_FILE";

    /** {@code NAME=VALUE} as Kubernetes sets it for each Service of the namespace, and Docker for each link. */
    private static final Pattern INJECTED = Pattern.compile(
            "[^=]*_(SERVICE_HOST|SERVICE_PORT(_[^=]+)?|PORT_\\d+_(TCP|UDP|SCTP)(_[A-Z_]+)?|ENV_[^=]+)=.*"
                    + "|[^=]*_PORT=(tcp|udp|sctp)://.*|[^=]*_NAME=/[\\w.-]+/[\\w.-]+",
            Pattern.DOTALL);

    /** Shorter names of other programs, such as {@code ETCD_HOME}, resemble some flag by chance. */
    private static final int MIN_DISTINCT_LENGTH = 6;

    private Variables() {}

    /** Checks the environment of a command, which may also be that of an agent. */
    public static void checkForCommand(Map<String, String> environment) throws ConfigException {
        check(EnvFile.variables(environment), ETCDCTL);
    }

    static void checkForAgent(Map<String, String> environment) throws ConfigException {
        check(environment, ETCD);
        if (isSet("ETCD_ROOT_PASSWORD", environment)) {
            throw new ConfigException("ETCD_ROOT_PASSWORD does not enable authentication: unset it, and run"
                    + " 'rollcall auth init' when the cluster is up");
        }
    }

    /** Whether the operator has given the variable a value. */
    static boolean isSet(String name, Map<String, String> environment) {
        String value = environment.get(name);
        return value != null
                && !value.isBlank()
                && !INJECTED.matcher(name + "=" + value).matches();
    }

    /** @param shared the prefix of etcd's variables that this process reads */
    private static void check(Map<String, String> environment, String shared) throws ConfigException {
        for (String name : new TreeMap<>(environment).keySet()) {
            String upper = name.toUpperCase(Locale.ROOT).replace('-', '_');
            String prefix = upper.startsWith(shared) ? shared : OURS;
            boolean candidate = upper.startsWith(shared) || upper.startsWith("ROL");
            if (!candidate || !isSet(name, environment) || isKnown(name, prefix)) {
                continue;
            }
            String meant = meant(upper, prefix);
            boolean needed = meant != null && !isSet(meant, environment);
            if (needed || name.startsWith(OURS)) {
                throw new ConfigException("unknown variable " + name + ": "
                        + (needed ? "rename it to " + meant + ", or unset it" : "correct its name, or unset it"));
            }
        }
    }

    private static boolean isKnown(String name, String prefix) {
        if (!name.startsWith(prefix)) {
            return false;
        }
        String tail = name.substring(prefix.length());
        if (OF_COMMANDS.contains(tail) || OF_TOOLS.contains(tail) || name.equals(OF_BITNAMI)) {
            return true;
        }
        for (Flag flag : Flag.values()) {
            if (flag.environment().equals(tail)) {
                return flag.etcd() || !prefix.equals(ETCD);
            }
        }
        String flag = tail.toLowerCase(Locale.ROOT).replace('_', '-');
        boolean ofEtcd = EtcdFlags.named(flag) != null || EtcdFlags.RENAMED.containsKey(flag);
        return (ofEtcd && Settings.environmentName(flag).equals(tail))
                || (prefix.equals(OURS) && OF_APPLICATIONS.matcher(tail).matches());
    }

    /** The variable that a name resembles; null for none. */
    private static @Nullable String meant(String name, String prefix) {
        Map<String, String> bySpelling = new LinkedHashMap<>();
        for (Flag flag : prefix.equals(ETCDCTL) ? new Flag[0] : Flag.values()) {
            String variable = (flag.etcd() ? prefix : OURS) + flag.environment();
            // Only the exact name of a flag that etcd lacks is a mistake there: ETCD_CONF_DIR does not mean
            // --config-dir.
            if (variable.startsWith(prefix) || name.equals(prefix + flag.environment())) {
                bySpelling.put(prefix + flag.environment(), variable);
            }
            if (flag.ofService() && prefix.equals(OURS)) {
                bySpelling.put(OURS + Settings.environmentName(flag.flag()), variable);
                bySpelling.putIfAbsent(OURS + flag.environment().substring("APP_".length()), variable);
            }
        }
        if (!prefix.equals(ETCD)) {
            OF_COMMANDS.forEach(tail -> bySpelling.put(prefix + tail, prefix + tail));
        }
        if (prefix.equals(OURS)) {
            OF_TOOLS.forEach(tail -> bySpelling.put(OURS + tail, OURS + tail));
            bySpelling.put(OURS + "JAVA_OPTIONS", OURS + "JAVA_OPTS");
        }
        String nearest = Spelling.nearest(name, bySpelling.keySet());
        if (nearest == null) {
            return null;
        }
        boolean distinct = name.length() - prefix.length() >= MIN_DISTINCT_LENGTH || isAnagram(name, nearest);
        return distinct || !name.startsWith(prefix) ? bySpelling.get(nearest) : null;
    }

    private static boolean isAnagram(String one, String other) {
        return one.chars()
                .sorted()
                .boxed()
                .toList()
                .equals(other.chars().sorted().boxed().toList());
    }
}

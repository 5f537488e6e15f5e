package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.base.Spelling;
import dev.rollcall.agent.base.Values;
import dev.rollcall.agent.base.WatchedFile;
import dev.rollcall.agent.discovery.definition.CheckConfig;
import dev.rollcall.common.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The raw flag values from the command line, the environment or a configuration file. */
final class Settings {
    /**
     * The value of a flag and where it was set.
     *
     * @param values at least one; exactly one unless the flag can be repeated
     * @param origin the flag or variable as the operator wrote it: {@code --name} or {@code ROLLCALL_NAME}
     * @param onStartLine set by a flag or file rather than by a variable
     */
    record Setting(List<String> values, String origin, boolean onStartLine) {
        /** The effective value: the last one. */
        String value() {
            return values.get(values.size() - 1);
        }

        /** Parses one of the values. Errors name the flag or variable. */
        <T> T parse(String text, Values.Reader<T> reader) throws ConfigException {
            try {
                return reader.read(text);
            } catch (ConfigException e) {
                throw wrong(e.line());
            }
        }

        ConfigException wrong(String what) {
            return new ConfigException(origin + ": " + what);
        }
    }

    /** Flags for which etcd accepts an empty value as the default. It refuses an empty value for all others. */
    private static final Set<Flag> DEFAULT_IF_EMPTY = EnumSet.of(
            Flag.CONFIG_FILE,
            Flag.LISTEN_CLIENT_URLS,
            Flag.ADVERTISE_CLIENT_URLS,
            Flag.LISTEN_CLIENT_HTTP_URLS,
            Flag.LISTEN_METRICS_URLS,
            Flag.HOST_WHITELIST,
            Flag.DATA_DIR,
            Flag.LISTEN_PEER_URLS,
            Flag.INITIAL_ADVERTISE_PEER_URLS,
            Flag.AUTO_COMPACTION_RETENTION,
            Flag.CERT_FILE,
            Flag.KEY_FILE,
            Flag.TRUSTED_CA_FILE,
            Flag.CLIENT_CERT_ALLOWED_CN,
            Flag.CLIENT_CERT_ALLOWED_HOSTNAME,
            Flag.CLIENT_CRL_FILE,
            Flag.CLIENT_CERT_FILE,
            Flag.CLIENT_KEY_FILE,
            Flag.PEER_CERT_FILE,
            Flag.PEER_KEY_FILE,
            Flag.PEER_TRUSTED_CA_FILE,
            Flag.PEER_CERT_ALLOWED_CN,
            Flag.PEER_CERT_ALLOWED_HOSTNAME,
            Flag.PEER_CRL_FILE,
            Flag.PEER_CLIENT_CERT_FILE,
            Flag.PEER_CLIENT_KEY_FILE,
            Flag.CIPHER_SUITES,
            Flag.TLS_MIN_VERSION,
            Flag.TLS_MAX_VERSION,
            Flag.LOG_FORMAT,
            Flag.LOG_LEVEL);

    /** Operators put passwords and tokens into these. Passwords of users and private keys are in files. */
    private static final Set<Flag> HIDDEN = EnumSet.of(
            Flag.INITIAL_CLUSTER_TOKEN,
            Flag.DISCOVERY_TOKEN,
            Flag.DISCOVERY_USER,
            Flag.DISCOVERY_PASSWORD,
            Flag.CHECK,
            Flag.CHECK_HEADER,
            Flag.SERVICE_META);

    private final Map<Flag, Setting> given = new EnumMap<>(Flag.class);
    /** The last values of the list flags that were given more than once. */
    private final Map<Flag, Setting> lastOfLists = new EnumMap<>(Flag.class);

    private final List<String> warnings = new ArrayList<>();
    private final List<WatchedFile<?>> files = new ArrayList<>();
    /** Flags of etcd without an effect, by their origin. */
    private final Map<String, EtcdFlags.UnsupportedFlag> ignoredFlags = new LinkedHashMap<>();

    private Settings() {}

    /**
     * Reads the flags.
     *
     * @param args command line without the command
     * @param environment environment of the process
     */
    static Settings read(List<String> args, Map<String, String> environment) throws ConfigException {
        Settings settings = new Settings();
        Set<String> etcdFlagsOnLine = settings.readArguments(args);
        Map<String, String> variables = TextFile.variables(environment);
        settings.readEnvironment(variables, etcdFlagsOnLine);
        // After reading the environment, since an empty flag takes precedence over its variable.
        settings.given.keySet().removeIf(flag -> DEFAULT_IF_EMPTY.contains(flag) && "".equals(settings.text(flag)));
        Setting file = settings.get(Flag.CONFIG_FILE);
        Settings effective = file == null ? settings : ofFile(file, settings);
        DeprecatedFlags.replaceValues(effective.given, effective.warnings);
        effective.warnings.addAll(UnknownVariables.warnings(variables));
        return effective;
    }

    /** Reads the configuration file, which replaces all other sources, as in etcd. */
    private static Settings ofFile(Setting file, Settings others) throws ConfigException {
        if (file.value().endsWith(".hcl")) {
            throw file.wrong("takes a file in the format of etcd: for files of Consul, use --config-dir");
        }
        Settings settings = new Settings();
        ConfigFile.read(Path.of(file.value()), fileOfStart(file, settings.files), settings);
        if (settings.given.isEmpty() && settings.ignoredFlags.isEmpty() && settings.warnings.isEmpty()) {
            settings.warnings.add(file.origin() + ": " + file.value() + " has no settings, so all have their defaults");
        }
        List<String> ignored = new ArrayList<>(others.ignoredFlags.keySet());
        others.given.remove(Flag.CONFIG_FILE);
        others.given.values().forEach(setting -> ignored.add(setting.origin()));
        if (!ignored.isEmpty()) {
            settings.warnings.add("ignored because of " + file.origin() + ": " + String.join(", ", ignored));
        }
        return settings;
    }

    /** Whether the environment sets any flag, so that a start without arguments runs an agent. */
    static boolean setsAnyFlag(Map<String, String> environment) {
        return Arrays.stream(Flag.values()).anyMatch(flag -> variable(flag, environment) != null);
    }

    @Nullable
    Setting get(Flag flag) {
        return given.get(flag);
    }

    /** The parsed value of a flag, or the default if the flag is not set. */
    <T> T value(Flag flag, T defaultValue, Values.Reader<T> reader) throws ConfigException {
        return parse(get(flag), defaultValue, reader);
    }

    @Nullable
    String text(Flag flag) {
        Setting setting = get(flag);
        return setting == null ? null : setting.value();
    }

    /** Throws an error that names the flag or its variable, if it is set. */
    void refuse(Flag flag, String why) throws ConfigException {
        Setting setting = get(flag);
        if (setting != null) {
            throw setting.wrong(why);
        }
    }

    boolean bool(Flag flag, boolean defaultValue) throws ConfigException {
        return value(flag, defaultValue, Values::bool);
    }

    Duration duration(Flag flag, Duration defaultValue) throws ConfigException {
        return value(flag, defaultValue, Values::duration);
    }

    /** The constant that a flag names with one of these words. */
    <E extends Enum<E>> E choice(Flag flag, E defaultValue, String... words) throws ConfigException {
        String word = value(flag, defaultValue.name(), text -> Values.word(text, words));
        return Enum.valueOf(defaultValue.getDeclaringClass(), word.toUpperCase(Locale.ROOT));
    }

    /** Parses the elements of a comma-separated list, which must have at least one. */
    static <T> List<T> list(String text, Values.Reader<T> element, String errorIfEmpty) throws ConfigException {
        List<T> elements = new ArrayList<>();
        for (String part : Values.list(text)) {
            elements.add(element.read(part));
        }
        if (elements.isEmpty()) {
            throw new ConfigException(errorIfEmpty);
        }
        return elements;
    }

    boolean has(Flag flag) {
        return given.containsKey(flag);
    }

    /** The number of a flag. If the range allows more than an int holds, larger numbers count as the largest int. */
    int number(Flag flag, int defaultValue, long min, long max) throws ConfigException {
        return value(flag, defaultValue, text -> (int) Math.min(Values.number(text, min, max), Integer.MAX_VALUE));
    }

    /** The flags that were set, in the order of the table. */
    Map<Flag, Setting> given() {
        return given;
    }

    /** Returns one line for each flag that was set, for support bundles: how it was set, and its value unless secret. */
    String report() {
        StringBuilder lines = new StringBuilder();
        given.forEach((flag, setting) -> {
            String value = HIDDEN.contains(flag) ? "(hidden)" : String.join(",", setting.values());
            lines.append(setting.origin() + "=" + value + "\n");
        });
        return lines.toString();
    }

    /** The files to read again while the agent runs. Parsers add to this list. */
    List<WatchedFile<?>> files() {
        return files;
    }

    /** Warnings to log at startup. */
    List<String> warnings() {
        List<String> all = new ArrayList<>(new LinkedHashSet<>(warnings));
        List<String> unnoticed = new ArrayList<>();
        ignoredFlags.forEach((origin, flag) -> {
            if (flag.instead() == null) {
                unnoticed.add(origin);
            } else {
                all.add(origin + " is ignored: " + flag.instead());
            }
        });
        if (!unnoticed.isEmpty()) {
            all.add("ignored etcd flags that have no effect in Rollcall: " + String.join(", ", unnoticed));
        }
        return all;
    }

    /**
     * Sets a value from a file.
     *
     * @param name flag name without dashes
     * @param origin what the operator wrote, and where
     * @param values empty if the key has no value
     * @return false if neither an agent nor etcd has this flag
     */
    boolean set(String name, String origin, List<String> values) throws ConfigException {
        Flag flag = flag(name);
        EtcdFlags.UnsupportedFlag unsupported = EtcdFlags.named(name);
        if (flag == Flag.CONFIG_FILE || (flag == null && unsupported == null)) {
            return false;
        }
        if (flag != null && !values.isEmpty()) {
            List<String> joined = flag.repeated() ? values : List.of(String.join(",", values));
            put(flag, new Setting(List.copyOf(joined), origin, true));
        } else if (unsupported != null) {
            ignoreOrRefuse(unsupported, origin, String.join(",", values));
        }
        return true;
    }

    /** The flag with this current or former name, without dashes; null if an agent does not have it. */
    static @Nullable Flag flag(String name) {
        Flag flag = Flag.named(name);
        return flag == null ? EtcdFlags.RENAMED.get(name) : flag;
    }

    private Set<String> readArguments(List<String> args) throws ConfigException {
        Set<String> etcdFlagsOnLine = new TreeSet<>();
        int at = 0;
        while (at < args.size()) {
            // A carriage return alone follows the backslash of a line that the shell has not continued.
            String arg = args.get(at).isBlank() ? args.get(at) : TextFile.withoutReturn(args.get(at));
            at++;
            if (!arg.startsWith("-") || arg.equals("-") || arg.equals("--")) {
                throw new ConfigException(
                        "unexpected argument '" + arg + "': an agent takes only flags, see rollcall agent --help");
            }
            String[] parts = arg.substring(arg.startsWith("--") ? 2 : 1).split("=", 2);
            String name = parts[0];
            @Nullable String value = parts.length == 1 ? null : parts[1];
            Flag flag = flag(name);
            EtcdFlags.UnsupportedFlag unsupported = flag == null ? EtcdFlags.named(name) : null;
            if (flag == null && unsupported == null) {
                throw new ConfigException("unknown flag --" + name + ": " + hint(name, "--"));
            }
            boolean bool = flag == null ? unsupported != null && unsupported.bool() : flag.bool();
            if (value == null && bool && (at == args.size() || args.get(at).startsWith("-"))) {
                value = "true";
            } else if (value == null) {
                if (at == args.size() || isFlag(args.get(at))) {
                    throw new ConfigException("--" + name + " needs a value");
                }
                value = TextFile.withoutReturn(args.get(at++));
            }
            if (flag != null) {
                put(flag, new Setting(List.of(value), "--" + name, true));
            } else if (unsupported != null) {
                etcdFlagsOnLine.add(name);
                ignoreOrRefuse(unsupported, "--" + name, value);
            }
        }
        return etcdFlagsOnLine;
    }

    /**
     * Lets only the last value of each repeated list count, as in etcd and before 0.2.0, for values that are not valid together.
     *
     * @return false, without a change, if the error is not about a repeated list
     */
    boolean keepLastOfRepeatedLists(ConfigException error) {
        if (lastOfLists.values().stream().noneMatch(last -> error.line().contains(last.origin()))) {
            return false;
        }
        files.clear();
        lastOfLists.forEach((flag, last) -> {
            given.replace(flag, last);
            warnings.removeIf(warning -> warning.startsWith(last.origin() + " is repeated"));
            warnings.add(last.origin() + RepeatedFlags.ONLY_LAST);
        });
        return true;
    }

    private void put(Flag flag, Setting setting) {
        if (flag.list() && !flag.repeated() && given.containsKey(flag)) {
            lastOfLists.put(flag, setting);
        }
        given.merge(flag, setting, (first, next) -> RepeatedFlags.combine(flag, first, next, warnings));
    }

    private void ignoreOrRefuse(EtcdFlags.UnsupportedFlag unsupported, String origin, String value)
            throws ConfigException {
        Setting setting = new Setting(List.of(value), origin, true);
        boolean isSwitch = unsupported.bool() && !value.isBlank();
        String read = isSwitch ? setting.parse(value, Values::bool).toString() : value;
        if (read.isBlank() || unsupported.harmless().contains(read)) {
            return;
        }
        if (unsupported.refusal() != null) {
            throw new ConfigException(origin + " " + unsupported.refusal());
        }
        ignoredFlags.put(origin, unsupported);
    }

    private void readEnvironment(Map<String, String> environment, Set<String> etcdFlagsOnLine) throws ConfigException {
        for (Flag flag : Flag.values()) {
            @Nullable String variable = given.containsKey(flag) ? null : variable(flag, environment);
            if (variable != null) {
                String value = String.valueOf(environment.get(variable));
                if (value.matches("\".*\"|'.*'")) {
                    warnings.add(
                            variable + ": the quotes are part of the value, as in env files of Docker: remove them");
                }
                List<String> values = flag == Flag.CHECK
                        ? CheckConfig.split(variable, value, warnings)
                        : flag.repeated() ? Values.list(value) : List.of(flag.ofService() ? value.strip() : value);
                if (!values.isEmpty()) {
                    given.put(flag, new Setting(values, variable, false));
                }
            }
        }
        EtcdFlags.RENAMED.forEach((name, flag) -> {
            @Nullable String variable = variable(environmentName(name), true, environment);
            if (variable != null && !given.containsKey(flag)) {
                given.put(flag, new Setting(List.of(String.valueOf(environment.get(variable))), variable, false));
            }
        });
        for (EtcdFlags.UnsupportedFlag unsupported : EtcdFlags.all()) {
            @Nullable String variable = variable(environmentName(unsupported.name()), true, environment);
            if (variable == null || etcdFlagsOnLine.contains(unsupported.name())) {
                continue;
            }
            Flag successor = EtcdFlags.REPLACED.get(unsupported.name());
            if (successor != null) {
                warnings.add(variable + " is ignored: use --" + successor.flag());
            } else {
                ignoreOrRefuse(unsupported, variable, String.valueOf(environment.get(variable)));
            }
        }
    }

    private static @Nullable String variable(Flag flag, Map<String, String> environment) {
        return variable(flag.environment(), flag.etcd(), environment);
    }

    private static @Nullable String variable(String tail, boolean etcd, Map<String, String> environment) {
        for (String prefix : etcd ? List.of("ROLLCALL_", "ETCD_") : List.of("ROLLCALL_")) {
            String value = environment.get(prefix + tail);
            if (value != null && !value.isBlank() && !UnknownVariables.isInjected(prefix + tail, value)) {
                return prefix + tail;
            }
        }
        return null;
    }

    static String environmentName(String flag) {
        return flag.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    private static boolean isFlag(String arg) {
        String name = arg.startsWith("--") ? arg.substring(2).split("=", 2)[0] : "";
        return flag(name) != null || EtcdFlags.named(name) != null;
    }

    /** A suggestion for an unknown flag name. */
    static String hint(String name, String dashes) {
        String nearest = Spelling.nearest(
                name, Arrays.stream(Flag.values()).map(Flag::flag).toList());
        return nearest == null ? "see rollcall agent --help" : "did you mean " + dashes + nearest + "?";
    }

    /** Reads a text file that takes effect only at the start, and adds it to the files whose changes are logged. */
    private static String fileOfStart(Setting name, List<WatchedFile<?>> files) throws ConfigException {
        AtomicBoolean started = new AtomicBoolean();
        WatchedFile<String> file = new WatchedFile<>(name.origin(), Path.of(name.value()), (path, content) -> {
            if (started.getAndSet(true)) {
                throw new IOException(path + " has changed: restart the agent to apply it");
            }
            return TextFile.decode(path, content);
        });
        try {
            file.load();
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
        files.add(file);
        return file.value();
    }

    /** Parses a setting, or returns the default if it is not set. Errors name the flag or variable. */
    static <T> T parse(@Nullable Setting setting, T defaultValue, Values.Reader<T> reader) throws ConfigException {
        return setting == null ? defaultValue : setting.parse(setting.value(), reader);
    }
}

package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.discovery.definition.CheckConfig;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.EnvFile;
import dev.rollcall.registry.platform.settings.Spelling;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.registry.platform.settings.WatchedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The raw flag values from the command line, the environment and a configuration file. */
final class Settings {
    /**
     * The value of a flag and where it was set.
     *
     * @param values at least one; exactly one unless the flag can be repeated
     * @param origin the flag or variable as the operator wrote it: {@code --name} or {@code ROLLCALL_NAME}
     */
    record Setting(List<String> values, String origin) {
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

    /** Also the variable of a flag that etcd has replaced. */
    private static final String CA_OF_STARTER = "ROLLCALL_CA_FILE";

    /** Operators put passwords and tokens into these. Passwords of users and private keys are in files. */
    private static final Set<Flag> HIDDEN = EnumSet.of(
            Flag.INITIAL_CLUSTER_TOKEN,
            Flag.DISCOVERY_TOKEN,
            Flag.DISCOVERY_USER,
            Flag.DISCOVERY_PASSWORD,
            Flag.CHECK,
            Flag.CHECK_HEADER,
            Flag.SERVICE_META);

    /** Units and images set these for every start, so a configuration file overrides their variables. */
    private static final Set<Flag> SET_BY_PACKAGES = EnumSet.of(Flag.NAME, Flag.DATA_DIR);

    private final Map<Flag, Setting> given = new EnumMap<>(Flag.class);
    private final List<String> warnings = new ArrayList<>();
    private final List<WatchedFile<?>> files = new ArrayList<>();

    private Settings() {}

    /**
     * Reads the flags.
     *
     * @param args command line without the command
     * @param environment environment of the process
     */
    static Settings read(List<String> args, Map<String, String> environment) throws ConfigException {
        Settings settings = new Settings();
        Map<String, String> variables = EnvFile.variables(environment);
        Variables.checkForAgent(variables);
        settings.readEnvironment(variables, settings.readArguments(args));
        // After reading the environment, since an empty flag takes precedence over its variable.
        settings.given.keySet().removeIf(flag -> DEFAULT_IF_EMPTY.contains(flag) && "".equals(settings.text(flag)));
        Setting file = settings.get(Flag.CONFIG_FILE);
        if (file != null) {
            settings.addFile(file);
        }
        boolean verifiesNoClient =
                settings.has(Flag.CERT_FILE) && !settings.has(Flag.TRUSTED_CA_FILE) && !settings.has(Flag.CERTS_DIR);
        if (verifiesNoClient && Variables.isSet(CA_OF_STARTER, variables)) {
            throw new ConfigException(CA_OF_STARTER + " is for the Spring starter, and lets an agent verify no client:"
                    + " rename it to ROLLCALL_TRUSTED_CA_FILE, or unset it");
        }
        return settings;
    }

    /** Adds the keys of the configuration file. Unlike in etcd, flags and variables apply beside it. */
    private void addFile(Setting file) throws ConfigException {
        if (file.value().endsWith(".hcl")) {
            throw file.wrong("takes a file in the format of etcd: for files of Consul, use --config-dir");
        }
        Settings keys = new Settings();
        String text = fileOfStart(file, files);
        if (text.isBlank()) {
            throw file.wrong(file.value() + " is empty: write its settings, or {} for none");
        }
        ConfigFile.read(Path.of(file.value()), text, keys);
        Path dataOfFile = Path.of(keys.value(Flag.NAME, "default", name -> name) + ".rollcall");
        for (Map.Entry<Flag, Setting> key : keys.given.entrySet()) {
            Setting other = given.put(key.getKey(), key.getValue());
            if (other != null
                    && !other.values().equals(key.getValue().values())
                    && (other.origin().startsWith("-") || !SET_BY_PACKAGES.contains(key.getKey()))) {
                throw new ConfigException(
                        key.getValue().origin() + " contradicts " + other.origin() + ": remove one of the two");
            }
        }
        // Stored form: 0.5.0 takes the data directory from the file alone, so its data can be at the file's default.
        Setting moved = has(Flag.DATA_DIR) ? get(Flag.DATA_DIR) : get(Flag.NAME);
        if (moved != null && !keys.has(Flag.DATA_DIR) && Files.isDirectory(dataOfFile)) {
            Path used = dataOfFile.toAbsolutePath();
            Path wanted = Path.of(moved.value() + (has(Flag.DATA_DIR) ? "" : ".rollcall"));
            if (!wanted.toAbsolutePath().normalize().equals(used)) {
                throw moved.wrong("would leave the data in " + used + " behind: add 'data-dir: " + used + "' to "
                        + file.value() + ", or move that directory");
            }
        }
    }

    /** Whether the environment sets any flag, so that a start without arguments runs an agent. */
    static boolean setsAnyFlag(Map<String, String> environment) {
        return Arrays.stream(Flag.values())
                .anyMatch(flag -> flag != Flag.INSECURE && variable(flag, environment) != null);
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

    /** Whether a flag is set to anything but its default. Templates of deployments often spell out defaults. */
    boolean asks(Flag flag) throws ConfigException {
        if (flag.bool()) {
            boolean usual = Boolean.parseBoolean(flag.defaultText());
            return bool(flag, usual) != usual;
        }
        String value = text(flag);
        return value != null && !value.isBlank() && !value.equals(flag.defaultText());
    }

    /** Refuses a flag that cannot take effect, if it {@linkplain #asks asks} for anything. */
    void refuseIfAsked(Flag flag, String why) throws ConfigException {
        Setting setting = get(flag);
        if (setting != null && asks(flag)) {
            throw new ConfigException(setting.origin() + " " + why);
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

    /** Gives a flag the value that another one implies. */
    void imply(Flag flag, String value) {
        Setting own = get(flag);
        given.put(flag, new Setting(List.of(value), own == null ? flag.toString() : own.origin()));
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
        return warnings;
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
            put(flag, new Setting(List.copyOf(joined), origin));
        } else if (unsupported != null) {
            unsupported.check(origin, String.join(",", values));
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
            String arg = args.get(at).isBlank() ? args.get(at) : EnvFile.withoutReturn(args.get(at));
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
                value = EnvFile.withoutReturn(args.get(at++));
            }
            if (flag != null) {
                put(flag, new Setting(List.of(value), "--" + name));
            } else if (unsupported != null) {
                etcdFlagsOnLine.add(name);
                unsupported.check("--" + name, value);
            }
        }
        return etcdFlagsOnLine;
    }

    private void put(Flag flag, Setting setting) throws ConfigException {
        Setting first = get(flag);
        given.put(flag, first == null ? setting : RepeatedFlags.combine(flag, first, setting));
    }

    private void readEnvironment(Map<String, String> environment, Set<String> etcdFlagsOnLine) throws ConfigException {
        for (Flag flag : Flag.values()) {
            readVariable(flag, variable(flag, environment), environment);
        }
        for (Map.Entry<String, Flag> renamed : EtcdFlags.RENAMED.entrySet()) {
            readVariable(
                    renamed.getValue(), variable(environmentName(renamed.getKey()), true, environment), environment);
        }
        for (EtcdFlags.UnsupportedFlag unsupported : EtcdFlags.all()) {
            for (String prefix : List.of(Variables.OURS, Variables.ETCD)) {
                String variable = prefix + environmentName(unsupported.name());
                if (Variables.isSet(variable, environment)
                        && !variable.equals(CA_OF_STARTER)
                        && !etcdFlagsOnLine.contains(unsupported.name())) {
                    unsupported.check(variable, String.valueOf(environment.get(variable)));
                    break;
                }
            }
        }
    }

    private void readVariable(Flag flag, @Nullable String variable, Map<String, String> environment)
            throws ConfigException {
        if (variable == null || has(flag)) {
            return;
        }
        String value = String.valueOf(environment.get(variable));
        String leftover = leftoverOfEnvFile(flag, value);
        if (leftover != null) {
            throw new ConfigException(variable + ": " + leftover
                    + " are part of the value, as in env files of Docker: remove them"
                    + (SET_BY_PACKAGES.contains(flag) ? ", also from the name of an existing data directory" : ""));
        }
        List<String> values = flag == Flag.CHECK
                ? CheckConfig.split(variable, value, warnings)
                : flag.repeated() ? Values.list(value) : List.of(flag.ofService() ? value.strip() : value);
        if (!values.isEmpty()) {
            given.put(flag, new Setting(values, variable));
        }
    }

    /** Describes what a shell would have removed from the value of a variable; null if there is nothing. */
    private static @Nullable String leftoverOfEnvFile(Flag flag, String value) {
        if (value.matches("\".*\"|'.*'")) {
            return "the quotes";
        }
        boolean freeText = flag == Flag.STATUS_NOTE || HIDDEN.contains(flag);
        if (!freeText && value.matches(".*\\s#.*")) {
            return "the words from #";
        }
        boolean namesDirectory = flag == Flag.NAME || flag.placeholder().equals("DIR");
        return namesDirectory && !value.equals(value.strip()) ? "the spaces around it" : null;
    }

    private static @Nullable String variable(Flag flag, Map<String, String> environment) {
        return variable(flag.environment(), flag.etcd(), environment);
    }

    private static @Nullable String variable(String tail, boolean etcd, Map<String, String> environment) {
        for (String prefix : etcd ? List.of(Variables.OURS, Variables.ETCD) : List.of(Variables.OURS)) {
            if (Variables.isSet(prefix + tail, environment)) {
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

    /** The name of the flag that an unknown name resembles; null for none. */
    static @Nullable String nearest(String name) {
        return Spelling.nearest(
                name, Arrays.stream(Flag.values()).map(Flag::flag).toList());
    }

    /** A suggestion for an unknown flag name. */
    static String hint(String name, String dashes) {
        String nearest = nearest(name);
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

package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.adapters.consul.config.ConfigDirs;
import dev.rollcall.agent.discovery.definition.CheckConfig;
import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NamedPorts;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.StatusCodes;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the service flags.
 *
 * @param defaultAddress address of services that do not set one; null if it is not known yet
 * @param zone zone of services that do not set one
 * @param warnings receives the warnings to log at startup
 */
record ServiceFlags(Settings settings, @Nullable String defaultAddress, String zone, List<String> warnings) {
    private static final int MAX_IN_A_ROW = 100;
    private static final Set<Flag> CHECK_FLAGS = EnumSet.range(Flag.CHECK_INTERVAL, Flag.CHECK_STATUS);

    /** Returns the zone of the agent; empty for none. */
    static String zone(Settings settings) throws ConfigException {
        return settings.value(settings.has(Flag.ZONE) ? Flag.ZONE : Flag.SERVICE_ZONE, "", text -> {
            try {
                return ServiceDefinition.named("any").port(1).zone(text).build().zone();
            } catch (InvalidServiceException e) {
                throw new ConfigException(String.valueOf(e.getMessage()));
            }
        });
    }

    /** Reads the flags of the agent with this name, but not yet the services files. */
    ServicesFile.Source source(String agent, NodeSettings node) throws ConfigException {
        Settings.Setting service = settings.get(Flag.SERVICE);
        if (service == null) {
            requireNoServiceFlags();
        }
        ServiceDefinition ofFlags = service == null ? null : fromFlags(service);
        Settings.Setting files = settings.get(Flag.SERVICES_FILE);
        return new ServicesFile.Source(ofFlags, files, configDirs(agent), node, defaultAddress, zone, agent);
    }

    private @Nullable ConfigDirs configDirs(String agent) throws ConfigException {
        Settings.Setting given = settings.get(Flag.CONFIG_DIR);
        if (given == null) {
            return null;
        }
        if (given.values().stream().anyMatch(String::isBlank)) {
            throw given.wrong("is empty: name a directory");
        }
        return new ConfigDirs(given.values().stream().map(Path::of).distinct().toList(), agent);
    }

    private void requireNoServiceFlags() throws ConfigException {
        for (Map.Entry<Flag, Settings.Setting> given : settings.given().entrySet()) {
            if (given.getKey().ofService()) {
                throw new ConfigException(given.getValue().origin() + " describes a service: name it with --service"
                        + " (or ROLLCALL_APP_NAME)");
            }
        }
    }

    private ServiceDefinition fromFlags(Settings.Setting name) throws ConfigException {
        Settings.Setting port = settings.get(Flag.SERVICE_PORT);
        if (port == null) {
            throw name.wrong("a service needs its port: add --service-port (or ROLLCALL_APP_PORT)");
        }
        try {
            ServiceDefinition.Builder service = ServiceDefinition.registeredAs(name.value())
                    .port(unnamed(port))
                    .registeredId(settings.text(Flag.SERVICE_ID))
                    .address(settings.has(Flag.SERVICE_ADDRESS) ? settings.text(Flag.SERVICE_ADDRESS) : defaultAddress)
                    .wanAddress(settings.value(Flag.SERVICE_WAN_ADDRESS, "", text -> text))
                    .zone(settings.value(Flag.SERVICE_ZONE, zone, text -> text))
                    .weight(settings.number(Flag.SERVICE_WEIGHT, ServiceDefinition.DEFAULT_WEIGHT, 1, 65_535))
                    .warmUp(Duration.ofSeconds(settings.value(Flag.SERVICE_WARM_UP, 0, Values::seconds)))
                    .ttl(Duration.ofSeconds(
                            settings.value(Flag.TTL, ServiceDefinition.DEFAULT_TTL_SECONDS, Values::seconds)));
            NamedPorts.ofFlag(port.values()).forEach(service::port);
            for (Flag flag : List.of(Flag.SERVICE_TAG, Flag.SERVICE_META, Flag.CHECK, Flag.CHECK_TAG)) {
                Settings.Setting given = settings.get(flag);
                if (given != null && given.origin().startsWith("-")) {
                    Values.warnOfLists(given.origin(), given.values(), warnings::add);
                }
            }
            labels(service);
            checks().forEach(service::check);
            return service.build().requireUsable();
        } catch (InvalidServiceException e) {
            throw new ConfigException(name.origin() + " " + name.value() + ": " + e.getMessage());
        }
    }

    /** Returns the port without a name; 0 for none. */
    private int unnamed(Settings.Setting ports) throws ConfigException {
        List<String> plain =
                ports.values().stream().filter(text -> !text.contains("=")).toList();
        if (Set.copyOf(plain).size() > 1) {
            throw ports.wrong("only one port can be without a name: write the others as NAME=PORT");
        }

        return plain.isEmpty()
                ? 0
                : ports.parse(plain.get(plain.size() - 1), text -> (int) Values.number(text, 1, 65_535));
    }

    private void labels(ServiceDefinition.Builder service) throws ConfigException {
        Settings.Setting tags = settings.get(Flag.SERVICE_TAG);
        if (tags != null) {
            tags.values().forEach(service::tag);
        }
        Settings.Setting meta = settings.get(Flag.SERVICE_META);
        if (meta != null) {
            Map<String, String> values = new HashMap<>();
            for (String text : meta.values()) {
                Map.Entry<String, String> pair = meta.parse(text, Values::pair);
                if (!values.computeIfAbsent(pair.getKey(), key -> pair.getValue())
                        .equals(pair.getValue())) {
                    throw meta.wrong("the key " + pair.getKey() + " is repeated: remove one");
                }
                service.meta(pair.getKey(), pair.getValue());
            }
        }
    }

    private List<CheckDefinition> checks() throws ConfigException {
        Settings.Setting ofStatus = settings.get(Flag.CHECK);
        Settings.Setting ofTags = settings.get(Flag.CHECK_TAG);
        Settings.Setting given = ofStatus == null ? ofTags : ofStatus;
        for (Flag flag : CHECK_FLAGS) {
            boolean onlyForStatus = flag == Flag.CHECK_RISE || flag == Flag.CHECK_FALL || flag == Flag.CHECK_STATUS;
            if ((onlyForStatus ? ofStatus : given) == null) {
                settings.refuse(flag, "describes a check: add --check (or ROLLCALL_APP_CHECK)");
            }
        }
        if (given == null) {
            return List.of();
        }
        List<CheckAction> actions = new ArrayList<>();
        List<String> tags = new ArrayList<>();
        for (Settings.Setting flag :
                Stream.of(ofStatus, ofTags).filter(Objects::nonNull).toList()) {
            for (String text : flag.values()) {
                try {
                    Map.Entry<String, String> check =
                            flag.equals(ofTags) ? CheckTags.ofFlag(text) : Map.entry("", text);
                    tags.add(check.getKey());
                    actions.add(CheckConfig.parse(check.getValue()));
                } catch (InvalidServiceException | ConfigException e) {
                    throw flag.wrong(String.valueOf(e.getMessage()));
                }
            }
        }
        if (actions.stream().allMatch(CheckAction.Ttl.class::isInstance)) {
            for (Flag flag : EnumSet.range(Flag.CHECK_INTERVAL, Flag.CHECK_FALL)) {
                settings.refuseIfAsked(flag, "does not apply to a ttl check: remove it");
            }
        }
        List<CheckDefinition> checks = new ArrayList<>();
        try {
            for (CheckAction action : withHttpOptions(withTls(actions), tags)) {
                CheckDefinition.Builder check = CheckDefinition.of(action);
                CheckDefinition defaults = check.build();
                // With the default, one refused connection is enough.
                if (settings.has(Flag.CHECK_FALL)) {
                    check.fall(settings.number(Flag.CHECK_FALL, defaults.fall(), 1, MAX_IN_A_ROW));
                }
                checks.add(check.interval(settings.duration(Flag.CHECK_INTERVAL, defaults.interval()))
                        .timeout(settings.duration(Flag.CHECK_TIMEOUT, defaults.timeout()))
                        .rise(settings.number(Flag.CHECK_RISE, defaults.rise(), 1, MAX_IN_A_ROW))
                        .tag(tags.get(checks.size()))
                        .build());
            }
        } catch (InvalidServiceException e) {
            throw given.wrong(String.valueOf(e.getMessage()));
        }
        return checks;
    }

    /** Applies the TLS flags to the checks that use TLS. If there is none, they are an error. */
    private List<CheckAction> withTls(List<CheckAction> actions) throws ConfigException {
        Settings.Setting caFile = settings.get(Flag.CHECK_CA_FILE);
        String authorities = caFile == null ? null : Settings.parse(caFile, "", CheckConfig::caFile);
        CheckTls tls = new CheckTls(authorities, settings.bool(Flag.CHECK_TLS_VERIFY, true));
        if (tls.equals(CheckTls.DEFAULT)) {
            return actions;
        }
        boolean any = actions.stream().anyMatch(action -> action.tls() != null);
        return actions.stream()
                .map(action -> any && action.tls() == null ? action : action.withTls(tls))
                .toList();
    }

    /** The status codes that keep a standby healthy must not give it a tag. */
    private List<CheckAction> withHttpOptions(List<CheckAction> actions, List<String> tags) throws ConfigException {
        Settings.Setting given = settings.get(Flag.CHECK_HEADER);
        Settings.Setting status = settings.get(Flag.CHECK_STATUS);
        if (given == null && status == null) {
            return actions;
        }
        if (actions.stream().noneMatch(CheckAction.Http.class::isInstance)) {
            throw new ConfigException("--check-header and --check-status are for http:// and https:// checks");
        }
        Map<String, List<String>> headers = given == null ? Map.of() : headers(given);
        StatusCodes passing = Settings.parse(status, StatusCodes.SUCCESS, StatusCodes::parse);
        List<CheckAction> changed = new ArrayList<>();
        for (CheckAction action : actions) {
            StatusCodes codes = tags.get(changed.size()).isEmpty() ? passing : StatusCodes.SUCCESS;
            changed.add(
                    action instanceof CheckAction.Http http
                            ? new CheckAction.Http(
                                    http.url(), http.method(), headers, http.body(), codes, false, http.tls())
                            : action);
        }
        return changed;
    }

    private static Map<String, List<String>> headers(Settings.Setting given) throws ConfigException {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String header : given.values()) {
            int colon = header.indexOf(':');
            if (colon < 1) {
                // The message must not contain the value, which can be a secret.
                throw new ConfigException(given.origin() + ": a header is not of the form 'Name: value'");
            }
            headers.computeIfAbsent(header.substring(0, colon).strip(), name -> new ArrayList<>())
                    .add(header.substring(colon + 1).strip());
        }
        return headers;
    }
}

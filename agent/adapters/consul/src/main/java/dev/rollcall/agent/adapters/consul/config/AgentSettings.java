package dev.rollcall.agent.adapters.consul.config;

import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Spelling;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Warns of the settings of a Consul agent, which lie in the same directory as the definitions. */
final class AgentSettings {
    /** Settings, and what to use instead. */
    static final Map<String, String> ADVICE = Map.ofEntries(
            Map.entry("datacenter", "use --datacenter"),
            Map.entry("node_name", "use --name"),
            Map.entry("data_dir", "use --data-dir, with another directory"),
            Map.entry("server", "use --role"),
            Map.entry("bootstrap bootstrap_expect", "use --initial-cluster"),
            Map.entry("retry_join start_join", "use --join"),
            Map.entry("client_addr addresses ports", "use --listen-client-urls and --dns-listen"),
            Map.entry("bind_addr", "use --listen-peer-urls"),
            Map.entry("advertise_addr", "use --advertise-client-urls"),
            Map.entry("domain alt_domain", "use --dns-domain"),
            Map.entry("recursors", "use --dns-recursor"),
            Map.entry("dns_config", "see --dns-ttl and --dns-balance"),
            Map.entry("locality", "use --zone"),
            Map.entry("log_level", "use --log-level"),
            Map.entry("log_json", "use --log-format"),
            Map.entry("log_file", "use --log-outputs"),
            Map.entry("enable_script_checks", "use --enable-script-checks; the checks in files do not need it"),
            Map.entry("enable_local_script_checks", "the checks in files may always run programs"),
            Map.entry("encrypt", "to encrypt the traffic of agents, use --certs-dir"),
            Map.entry(
                    "tls ca_file ca_path cert_file key_file verify_incoming verify_outgoing auto_encrypt",
                    "use --certs-dir, or --cert-file, --key-file and --trusted-ca-file"),
            Map.entry(
                    "acl acl_default_policy acl_token",
                    "to restrict access, use 'rollcall auth init' and --agent-user"),
            Map.entry("telemetry", "Prometheus can read /metrics"),
            Map.entry("connect", "there is no service mesh"),
            Map.entry("watches", "run 'consul watch' or 'rollcall template'"));

    private static final List<String> DEFINITIONS = List.of("service", "services", "check", "checks", "node_meta");
    private static final String NO_ADVICE = "Rollcall has no such setting";
    private static final int MAX_NAMES = 100;

    private AgentSettings() {}

    /**
     * Returns one warning for each advice. They show no values, which can be secrets.
     *
     * @throws ConfigException if a setting is a misspelt or misplaced definition
     */
    static List<String> warnings(List<ConfigField> settings) throws ConfigException {
        for (ConfigField setting : settings) {
            refuseDefinition(setting);
        }
        Map<String, List<ConfigField>> byAdvice = settings.stream()
                .filter(setting -> !(setting.key().equals("enablelocalscriptchecks") && setting.isSet()))
                .collect(Collectors.groupingBy(AgentSettings::advice, LinkedHashMap::new, Collectors.toList()));
        List<String> warnings = new ArrayList<>();
        byAdvice.forEach((advice, fields) -> {
            Set<String> names = new LinkedHashSet<>();
            fields.stream().limit(MAX_NAMES).forEach(field -> names.add(field.shown()));
            warnings.add(fields.get(0).place() + ": " + String.join(", ", names)
                    + (fields.size() > MAX_NAMES ? " and more" : "")
                    + (names.size() == 1 ? " is" : " are") + " ignored: " + advice);
        });
        return warnings;
    }

    private static String advice(ConfigField setting) {
        for (Map.Entry<String, String> known : ADVICE.entrySet()) {
            if (List.of(JsonBody.normalized(known.getKey()).split(" ", -1)).contains(setting.key())) {
                return known.getValue();
            }
        }
        return NO_ADVICE;
    }

    private static void refuseDefinition(ConfigField setting) throws ConfigException {
        if (setting.key().equals("name")) {
            throw setting.wrong("a definition has to be inside 'service' or 'check'");
        }
        // A definition is a block or a list. Consul's own setting check_update_interval is neither.
        boolean nested = setting.value() instanceof ConfigField.Block || setting.value() instanceof ConfigField.Items;
        String meant = nested ? Spelling.variantOf(setting.name(), DEFINITIONS) : null;
        if (meant != null) {
            throw setting.wrong("unknown key " + setting.shown() + ": did you mean '" + meant + "'?");
        }
    }
}

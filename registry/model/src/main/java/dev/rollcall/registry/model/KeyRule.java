package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.checkCount;
import static dev.rollcall.registry.model.Validation.checkLength;

import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Connects the keys of a framework with the registry. All rules are one list in the key {@link #KEY}. Methods throw {@link
 * InvalidServiceException}.
 *
 * @param publishes whether Rollcall writes the keys. Otherwise it adopts them as instances
 * @param prefix ends with a slash
 * @param service the target that is published, or the name that all keys are adopted as. Empty if each directory is a service
 * @param services the names of directories that may be adopted, or prefixes that end with {@code *}. Empty for {@link #isOpen}
 * @param check the URL of the health check of adopted instances, without a host; empty for none
 */
public record KeyRule(
        boolean publishes, String prefix, KeyFormat format, String service, List<String> services, String check) {
    public static final String KEY = "rollcall/frameworks/rules";

    /** Has what the agent that applies the rules cannot do. */
    public static final String REPORT_KEY = "rollcall/frameworks/report";

    public static final int MAX_RULES = 1_000;

    private static final int MAX_TEXT = 512;
    private static final int MAX_CHARACTERS = 1 << 20;
    private static final Pattern CHECK = Pattern.compile("(tcp|tls|grpcs?|https?)(?:://(?::([0-9]{1,5}))?(/[^?#]*)?)?");

    public KeyRule {
        checkLength("the prefix", prefix, MAX_TEXT);
        checkLength("the service", service, MAX_TEXT);
        checkLength("the check", check, MAX_TEXT);
        checkCount("services", services.size(), MAX_RULES);
        Validation.check(prefix.endsWith("/"), "the prefix has to end with a slash");
        Validation.check(!isReserved(prefix), "the prefix '%s' has Rollcall's own keys: choose another", prefix);
        services = List.copyOf(services);
        if (publishes) {
            Validation.check(!service.isEmpty(), "name the service");
            Target.candidates(service);
        } else if (!service.isEmpty()) {
            requireName(service);
            Validation.check(services.isEmpty(), "a rule has either one name or a list of services");
        }
        services.stream().filter(name -> !name.equals("*")).forEach(name -> requireName(name.replaceFirst("\\*$", "")));
        if (!check.isEmpty()) {
            checkAt(check, "localhost", 1, Map.of());
        }
    }

    public static boolean isReserved(String key) {
        return key.startsWith("rollcall/") || key.startsWith("rollcall-voters/");
    }

    /** Completes what a user has typed. Without the slash, {@code orders} would include {@code orders2}. */
    public static String directory(String prefix) {
        Validation.check(!prefix.isEmpty(), "the prefix is empty");
        return prefix.endsWith("/") ? prefix : prefix + "/";
    }

    /** Returns the last segment of a prefix that ends with a slash. */
    public static String nameOf(String directory) {
        return directory.substring(directory.lastIndexOf('/', directory.length() - 2) + 1, directory.length() - 1);
    }

    private static String requireName(String name) {
        Validation.check(
                Labels.isName(name),
                "'%s' is no name of a service: adopt its directory with --as NAME",
                JsonReader.shortened(name));
        return name;
    }

    /** Whether the rule adopts each directory, and names no service. */
    public boolean isOpen() {
        return !publishes && service.isEmpty() && services.isEmpty();
    }

    /** Whether the rule expressly lets its keys register a service. */
    public boolean names(String name) {
        String label = Labels.of(name);
        return service.isEmpty()
                ? services.stream()
                        .anyMatch(one -> one.endsWith("*")
                                ? name.regionMatches(true, 0, one, 0, one.length() - 1)
                                : Labels.of(one).equals(label))
                : !publishes && Labels.of(service).equals(label);
    }

    /** Returns the instance that a key below the prefix stands for. */
    public ServiceInstance instanceOf(String key, String value) {
        return format.decode(publishes ? "published" : service.isEmpty() ? serviceOf(key) : service, key, value);
    }

    private String serviceOf(String key) {
        int end = format == KeyFormat.PLAIN ? key.indexOf('/', prefix.length()) : key.lastIndexOf('/');
        String name = requireName(end < prefix.length() ? nameOf(prefix) : key.substring(prefix.length(), end));
        Validation.check(isOpen() || names(name), "the rule does not name the service %s: add it to --services", name);
        return name;
    }

    /** Returns the check of an instance. Without a port in the rule, it goes to the port with the name of its scheme, or the default one. */
    public CheckDefinition checkOf(ServiceInstance instance) {
        return checkAt(check, instance.address(), instance.port(), instance.ports());
    }

    private static CheckDefinition checkAt(String check, String host, int port, Map<String, Integer> ports) {
        Matcher url = CHECK.matcher(check);
        Validation.check(
                url.matches(),
                "the check has to be like tcp, grpc, http:///health or http://:9000/health, without a host and parameters");
        int number = url.group(2) == null ? ports.getOrDefault(url.group(1), port) : Integer.parseInt(url.group(2));
        String target = url.group(1) + "://" + new HostPort(host, number) + Objects.toString(url.group(3), "");
        return CheckDefinition.of(CheckAction.parse(target)).id("adopted").build();
    }

    public JsonObject encode() {
        JsonObject json = JsonObject.of(publishes ? "publish" : "adopt", prefix, "format", format.text());
        AttributesJson.putText(json, "service", service);
        AttributesJson.putText(json, "check", check);
        return services.isEmpty() ? json : json.put("services", new JsonArray(services));
    }

    public static String encode(List<KeyRule> rules) {
        checkCount("rules", rules.size(), MAX_RULES);
        String value = JsonObject.of(
                        "rules",
                        new JsonArray(rules.stream().map(KeyRule::encode).toList()))
                .encode();
        decode(value);
        return value;
    }

    /** Reads the result of {@link #encode()}. */
    public static KeyRule decode(JsonReader rule) {
        return new KeyRule(
                rule.has("publish"),
                rule.text(rule.has("publish") ? "publish" : "adopt"),
                KeyFormat.parse(rule.text("format")),
                rule.text("service"),
                rule.texts("services"),
                rule.text("check"));
    }

    /** Returns no rules for an empty text. */
    public static List<KeyRule> decode(String value) {
        checkLength("the list of rules", value, MAX_CHARACTERS);
        JsonReader all = new JsonReader(JsonInput.object("the list of rules", value.isEmpty() ? "{}" : value));
        List<KeyRule> rules =
                all.children("rules").stream().map(KeyRule::decode).toList();
        checkCount("rules", rules.size(), MAX_RULES);
        long places = rules.stream().map(KeyRule::place).distinct().count();
        Validation.check(places == rules.size(), "two rules have the same prefix");
        return rules;
    }

    public Setting setting() {
        return new Setting(Setting.Kind.KEYS, place(), encode(), "");
    }

    /** Returns what identifies the rule, such as {@code adopt orders.rpc/}. */
    public String place() {
        return (publishes ? "publish " : "adopt ") + prefix;
    }
}

package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.model.WarmUp;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Service;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the annotations of a Service ask for.
 *
 * @param name under which its endpoints are registered; empty if they are not
 * @param port the name of the Service's port that is the default; empty for its first TCP port
 * @param sharedWith other namespaces that may register the same name
 * @param target the candidates of the target whose instances it gets; empty if it names none
 */
record Annotations(
        String name,
        String port,
        List<String> tags,
        int weight,
        WarmUp warmUp,
        List<String> sharedWith,
        List<Target> target) {
    static final String PREFIX = "rollcall.dev/";
    static final String REGISTER = PREFIX + "register";
    static final String TARGET = PREFIX + "target";
    static final String PORT = PREFIX + "port";
    static final String SHARED_WITH = PREFIX + "shared-with";
    static final Annotations NONE = new Annotations("", "", List.of(), 0, WarmUp.NONE, List.of(), List.of());

    private static final String TAGS = PREFIX + "tags";
    private static final String WEIGHT = PREFIX + "weight";
    private static final String WARM_UP = PREFIX + "warm-up";
    private static final List<String> OF_REGISTER = List.of(PORT, TAGS, WEIGHT, WARM_UP, SHARED_WITH);
    private static final int MAX_CHARACTERS = 1_024;
    private static final int MAX_ITEMS = 32;

    /** @throws IllegalArgumentException with the name of an annotation that is wrong */
    static Annotations of(Service service, SyncOptions.Direction direction) {
        Map<String, String> given = service.getMetadata().getAnnotations();
        if (given.containsKey(TARGET)) {
            String loop = "remove it or " + REGISTER + ", because instances would come back in a loop";
            require(!registers(given), TARGET, loop);
            require(direction != SyncOptions.Direction.in, TARGET, "the sync runs with --direction in");
            require(service.getSpec().getSelector().isEmpty(), TARGET, "remove the selector of the Service");
            requireEndpoints(service, TARGET);
            return new Annotations("", "", List.of(), 0, WarmUp.NONE, List.of(), target(text(given, TARGET)));
        }
        if (!registers(given)) {
            return NONE;
        }
        require(direction != SyncOptions.Direction.out, REGISTER, "the sync runs with --direction out");
        requireEndpoints(service, REGISTER);
        String name = text(given, REGISTER);
        String port = text(given, PORT);
        String weight = text(given, WEIGHT);
        boolean hasPort = service.getSpec().getPorts().stream().anyMatch(one -> port.equals(one.getName()));
        require(port.isEmpty() || hasPort, PORT, "give the name of a port of the Service");
        boolean inRange = weight.matches("[1-9]\\d{0,4}") && Integer.parseInt(weight) <= 65_535;
        require(weight.isEmpty() || inRange, WEIGHT, "give a number from 1 to 65535");
        List<String> sharedWith = items(given, SHARED_WITH);
        boolean legal = sharedWith.stream().allMatch(DnsLabel::isLegal);
        require(legal, SHARED_WITH, "give names of namespaces, separated by commas");
        name = name.equalsIgnoreCase("true") ? service.getMetadata().getName() : Labels.requireName(REGISTER, name);
        int number = weight.isEmpty() ? ServiceDefinition.DEFAULT_WEIGHT : Integer.parseInt(weight);
        return new Annotations(name, port, items(given, TAGS), number, warmUp(given, number), sharedWith, List.of());
    }

    /** Describes the first annotation or label that has no effect; empty if there is none. */
    static String ignored(ObjectMeta meta) {
        for (String key : List.of(REGISTER, TARGET)) {
            if (meta.getLabels().containsKey(key)) {
                return key + " is a label here: make it an annotation";
            }
        }
        for (String key : meta.getAnnotations().keySet()) {
            if (OF_REGISTER.contains(key)) {
                if (!meta.getAnnotations().containsKey(REGISTER)) {
                    return key + " has no effect without " + REGISTER;
                }
            } else if (key.startsWith(PREFIX) && !key.equals(REGISTER) && !key.equals(TARGET)) {
                return key
                        + " is unknown on a Service: use register, port, tags, weight, warm-up, shared-with or target";
            }
        }
        return "";
    }

    /** Whether the annotation that asks for anything may be there under a wrong name. */
    static boolean isMisspelt(ObjectMeta meta) {
        Set<String> keys = meta.getAnnotations().keySet();
        return !keys.contains(REGISTER)
                && !keys.contains(TARGET)
                && (keys.stream().anyMatch(key -> key.startsWith(PREFIX) && !OF_REGISTER.contains(key))
                        || meta.getLabels().containsKey(REGISTER)
                        || meta.getLabels().containsKey(TARGET));
    }

    /** Returns the annotations with which an instance was registered. */
    static Annotations of(ServiceInstance stored, List<String> sharedWith) {
        String port = stored.ports().entrySet().stream()
                .filter(named -> named.getValue() == stored.port())
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse("");
        WarmUp warmUp = WarmUp.of(WarmUp.of(stored).time());
        return new Annotations(
                stored.registeredName(),
                port,
                stored.tags(),
                WarmUp.fullWeightOf(stored),
                warmUp,
                sharedWith,
                List.of());
    }

    /** Returns the label of {@link #name}, or an empty text. */
    String label() {
        return name.isEmpty() ? "" : Labels.of(name);
    }

    private static boolean registers(Map<String, String> given) {
        return given.containsKey(REGISTER) && !text(given, REGISTER).equalsIgnoreCase("false");
    }

    private static WarmUp warmUp(Map<String, String> given, int weight) {
        String text = text(given, WARM_UP);
        try {
            WarmUp warmUp = text.isEmpty() ? WarmUp.NONE : WarmUp.of(Duration.ofSeconds(Values.seconds(text)));
            warmUp.problemWith(weight).ifPresent(problem -> require(false, WARM_UP, problem));
            return warmUp;
        } catch (ConfigException | InvalidServiceException invalid) {
            throw new IllegalArgumentException(WARM_UP + ": " + invalid.getMessage(), invalid);
        }
    }

    private static List<Target> target(String text) {
        require(text.matches("\\S+"), TARGET, "give a service, or a target such as primary.db");
        try {
            return Target.candidates(text);
        } catch (InvalidServiceException invalid) {
            throw new IllegalArgumentException(TARGET + ": " + invalid.getMessage(), invalid);
        }
    }

    private static void requireEndpoints(Service service, String key) {
        String type = service.getSpec().getType();
        require(!"ExternalName".equals(type), key, "a Service of the type ExternalName has no endpoints");
    }

    private static String text(Map<String, String> given, String key) {
        String text = given.getOrDefault(key, "").strip();
        require(text.length() <= MAX_CHARACTERS, key, "use at most " + MAX_CHARACTERS + " characters");
        return text;
    }

    private static List<String> items(Map<String, String> given, String key) {
        List<String> items = Stream.of(text(given, key).split("[,\n]"))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
        require(items.size() <= MAX_ITEMS, key, "give at most " + MAX_ITEMS);
        return items;
    }

    private static void require(boolean holds, String key, String advice) {
        if (!holds) {
            throw new IllegalArgumentException(key + ": " + advice);
        }
    }
}

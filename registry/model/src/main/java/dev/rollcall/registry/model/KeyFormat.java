package dev.rollcall.registry.model;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The value with which a framework registers a process in etcd. Sources: etcd's {@code naming/endpoints}, go-zero's {@code core/discov},
 * Kratos's {@code contrib/registry/etcd}, and Kitex's {@code registry-etcd}.
 */
public enum KeyFormat {
    ETCD_NAMING(""),
    GO_ZERO(""),
    KRATOS("/microservices/"),
    KITEX("kitex/registry-etcd/"),
    PLAIN("");

    /** The entry in the metadata of an adopted instance that has its key. */
    public static final String SOURCE = "etcd-key";

    private static final int MAX_CHARACTERS = 64 << 10;
    private static final String GRPC = "grpc";
    private static final String SECURE = "secure";
    private static final String VERSION = "version";
    private static final String WEIGHT = "weight";
    private static final List<String> KRATOS_SCHEMES = List.of(GRPC, "grpcs", "http", "https");

    /** The default weight of Kitex is 10. */
    private static final int KITEX_SCALE = ServiceDefinition.DEFAULT_WEIGHT / 10;

    private static final Pattern URL = Pattern.compile("(?is)([a-z][a-z0-9+.-]*)://(?:[^/?#]*@)?([^/?#]+)([/?#].*)?");

    private final String root;

    KeyFormat(String root) {
        this.root = root;
    }

    /** Returns the name in commands and rules. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public static KeyFormat parse(String text) {
        return Stream.of(values())
                .filter(format -> format.text().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> new InvalidServiceException("the format '" + JsonReader.shortened(text)
                        + "' is unknown: use etcd-naming, go-zero, kratos, kitex or plain"));
    }

    /** Returns the prefix below which the framework has a directory for each service by default; empty for none. */
    public String root() {
        return root;
    }

    /** Whether the directories of services have a common parent. Otherwise the whole directory is the name. */
    public boolean hasParent() {
        return this != ETCD_NAMING && this != GO_ZERO;
    }

    /** @param scheme in lower case; empty for none */
    private record Endpoint(String scheme, HostPort address) {
        /** The error does not quote the text, which may be a secret in a key of another kind. */
        static Endpoint parse(String what, String text) {
            Matcher url = URL.matcher(text);
            String scheme = url.matches() ? url.group(1).toLowerCase(Locale.ROOT) : "";
            HostPort address;
            try {
                Authority given = Authority.parse(scheme.isEmpty() ? text : url.group(2));
                int byScheme = scheme.equals("http") ? 80 : scheme.equals("https") ? 443 : 0;
                address = new HostPort(given.host(), given.port() == Authority.NO_PORT ? byScheme : given.port());
            } catch (IllegalArgumentException | InvalidServiceException malformed) {
                throw new InvalidServiceException(what + " is neither host:port nor a URL with a host and a port");
            }
            HostPort.problemOf(address.host()).ifPresent(problem -> Validation.check(false, "it " + problem));
            boolean marked = (scheme.equals(GRPC) || scheme.equals("http")) && text.contains("isSecure=true");
            return new Endpoint(marked ? scheme + "s" : scheme, address);
        }
    }

    /** Go ignores the case of the names of fields. */
    private static final class GoJson extends JsonReader {
        GoJson(JsonObject json) {
            super(json);
        }

        @Override
        protected @Nullable Object read(String name) {
            return source().stream()
                    .filter(field -> field.getKey().equalsIgnoreCase(name) && field.getValue() != null)
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .orElse(null);
        }

        /** Leaves out what is no text, number or boolean. */
        Map<String, String> scalars(String name) {
            Map<String, String> pairs = new TreeMap<>();
            if (read(name) instanceof JsonObject object) {
                object.stream()
                        .filter(pair -> !pair.getKey().isEmpty())
                        .filter(pair -> Stream.of(String.class, Number.class, Boolean.class)
                                .anyMatch(type -> type.isInstance(pair.getValue())))
                        .forEach(
                                pair -> pairs.put(pair.getKey(), pair.getValue().toString()));
            }
            return pairs;
        }
    }

    /** What a value says. The first endpoint has the default port. */
    private record Content(List<Endpoint> endpoints, long weight, List<String> tags, Map<String, String> meta) {
        Content(Endpoint only) {
            this(List.of(only), 0, List.of(), Map.of());
        }
    }

    /**
     * Returns the instance that a key stands for. Its id is its address, so it outlasts a new lease of its process.
     *
     * @param name of the service. What the value says of it does not count
     * @throws InvalidServiceException with the reason, which does not quote the value
     */
    public ServiceInstance decode(String name, String key, String value) {
        Validation.checkLength("the value", value, MAX_CHARACTERS);
        Content content = read(key, value.strip());
        Endpoint first = content.endpoints().get(0);
        JsonObject ports = new JsonObject();
        content.endpoints().stream()
                .filter(one -> one.address().host().equals(first.address().host()))
                .forEach(one ->
                        ports.getMap().putIfAbsent(one.scheme(), one.address().port()));
        Map<String, String> meta = new TreeMap<>(content.meta());
        meta.put(SOURCE, key);
        if (first.scheme().equals("https") || first.scheme().equals("grpcs")) {
            meta.put(SECURE, "true");
        }
        if (first.scheme().equals(GRPC)) {
            meta.putIfAbsent("protocol", GRPC);
        }
        String service = Labels.of(name);
        String id = first.address().toString();
        ServiceAttributes attributes = ServiceAttributes.NONE
                .withNames(name.equals(service) ? "" : name, id)
                .withPorts(NamedPorts.usable(ports));
        int weight = content.weight() > 0
                ? (int) Math.min(content.weight(), ServiceLimits.MAX_WEIGHT)
                : ServiceDefinition.DEFAULT_WEIGHT;
        String zone = meta.getOrDefault("zone", "");
        ServiceLimits.require(zone, weight, content.tags(), meta, attributes);
        ServiceInstance instance = ServiceInstance.builder(service, Labels.of(id), AgentIdentity.ADOPTED)
                .address(first.address().host(), first.address().port())
                .zone(zone)
                .tags(content.tags())
                .meta(meta)
                .weight(weight)
                .details(
                        InstanceDetails.NONE.withOrigin(InstanceOrigin.IMPORTED).withAttributes(attributes))
                .build();
        Validation.check(
                Stream.of(meta.toString(), content.tags().toString())
                        .allMatch(StandardCharsets.UTF_8.newEncoder()::canEncode),
                "the value has half of a surrogate pair");
        return instance;
    }

    private Content read(String key, String value) {
        return switch (this) {
            case PLAIN -> new Content(Endpoint.parse("the value", value));
            case GO_ZERO -> new Content(grpc(Endpoint.parse("the value", value)));
            case ETCD_NAMING -> readNaming(json(value, "Addr"));
            case KRATOS -> readKratos(key, json(value, "endpoints"));
            case KITEX -> readKitex(json(value, "address"));
        };
    }

    private static Endpoint grpc(Endpoint given) {
        return given.scheme().isEmpty() ? new Endpoint(GRPC, given.address()) : given;
    }

    private static GoJson json(String value, String required) {
        GoJson json = new GoJson(JsonInput.object("the value", value));
        json.require(required);
        return json;
    }

    private static Content readNaming(GoJson json) {
        Map<String, String> meta = json.scalars("Metadata");
        List<String> tags =
                json.read("Metadata") instanceof JsonObject object && object.getValue("tags") instanceof JsonArray list
                        ? list.stream()
                                .map(String::valueOf)
                                .filter(tag -> !tag.isEmpty())
                                .distinct()
                                .toList()
                        : List.of();
        return new Content(List.of(grpc(Endpoint.parse("Addr", json.text("Addr")))), weightIn(meta), tags, meta);
    }

    private static Content readKratos(String key, GoJson json) {
        String name = json.text("name");
        Validation.check(
                name.isEmpty() || ("/" + key).contains("/" + name + "/"),
                "the value names another service than its key, so Kratos ignores it too");
        List<Endpoint> endpoints = json.texts("endpoints").stream()
                .map(url -> Endpoint.parse("an endpoint", url))
                .toList();
        Validation.check(!endpoints.isEmpty(), "it has no endpoint");
        Map<String, String> meta = json.scalars("metadata");
        String version = json.text(VERSION);
        if (!version.isEmpty()) {
            meta.put(VERSION, version);
        }
        return new Content(endpoints, weightIn(meta), version.isEmpty() ? List.of() : List.of(version), meta);
    }

    private static Content readKitex(GoJson json) {
        Map<String, String> meta = json.scalars("tags");
        List<String> tags = meta.entrySet().stream()
                .map(pair -> pair.getValue().isEmpty() ? pair.getKey() : pair.getKey() + "=" + pair.getValue())
                .toList();
        Endpoint endpoint = Endpoint.parse("address", json.text("address"));
        return new Content(List.of(endpoint), (long) json.number(WEIGHT) * KITEX_SCALE, tags, meta);
    }

    private static long weightIn(Map<String, String> meta) {
        String weight = meta.getOrDefault(WEIGHT, "");
        return weight.matches("[0-9]{1,9}") ? Long.parseLong(weight) : 0;
    }

    /**
     * Returns the value for an endpoint. A framework of gRPC gets the port {@code grpc}, if there is one.
     *
     * @param name of the service, as its clients ask for it
     */
    public String encode(ServiceInstance endpoint, String name) {
        String ofGrpc =
                new HostPort(endpoint.address(), endpoint.ports().getOrDefault(GRPC, endpoint.port())).toString();
        JsonObject meta = InstanceRecord.json(endpoint.meta());
        meta.remove(SOURCE);
        return switch (this) {
            case PLAIN -> endpoint.hostPort();
            case GO_ZERO -> ofGrpc;
            case ETCD_NAMING ->
                JsonObject.of("Op", 0, "Addr", ofGrpc).putNull("Metadata").encode();
            case KRATOS ->
                JsonObject.of("id", endpoint.id(), "name", name, VERSION, meta.getString(VERSION, ""))
                        .put("metadata", meta.put(WEIGHT, Integer.toString(endpoint.effectiveWeight())))
                        .put("endpoints", kratosUrls(endpoint))
                        .encode();
            case KITEX ->
                JsonObject.of("network", "tcp", "address", endpoint.hostPort())
                        .put(WEIGHT, Math.max(1, Math.round((float) endpoint.effectiveWeight() / KITEX_SCALE)))
                        .put("tags", meta)
                        .encode();
        };
    }

    /** A client takes the URL with its own scheme. Unless the default port has the name of a scheme, it stands for those that no port has. */
    private static JsonArray kratosUrls(ServiceInstance endpoint) {
        Map<String, Integer> ports = new TreeMap<>(endpoint.ports());
        ports.keySet().retainAll(KRATOS_SCHEMES);
        if (!ports.containsValue(endpoint.port())) {
            String secure = "true".equals(endpoint.meta().get(SECURE)) ? "s" : "";
            Stream.of(GRPC, "http").forEach(scheme -> ports.putIfAbsent(scheme + secure, endpoint.port()));
        }
        JsonArray urls = new JsonArray();
        ports.forEach((scheme, port) -> urls.add(scheme + "://" + new HostPort(endpoint.address(), port)));
        return urls;
    }

    /** Returns the key in this site's store that an instance was adopted from; empty for any other instance. */
    public static String sourceOf(ServiceInstance instance) {
        boolean adopted = instance.details().imported() && instance.agent().equals(AgentIdentity.ADOPTED);
        return adopted && instance.site().isEmpty() ? instance.meta().getOrDefault(SOURCE, "") : "";
    }
}

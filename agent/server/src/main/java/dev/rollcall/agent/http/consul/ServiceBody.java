package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;

/** Converts service definitions of Consul clients. */
final class ServiceBody {
    private static final int MAX_NAME = 512;
    private static final int MAX_WEIGHT = 65_535;

    private ServiceBody() {}

    /**
     * Converts a service. The id, and a name that is not a DNS label, are replaced by derived ones and kept as {@link
     * Attributes}.
     *
     * @param agent name of this agent
     * @throws InvalidServiceException if the definition is invalid or needs a part of Consul that is not supported
     */
    static ServiceDefinition parse(JsonBody body, String agent) {
        String name = body.text("Name").isEmpty() ? body.text("Service") : body.text("Name");
        if (name.isEmpty()) {
            throw new InvalidServiceException("Missing service name");
        }
        if (!List.of("", "typical").contains(body.text("Kind"))
                || new JsonBody(body.object("Connect")).has("SidecarService")) {
            throw new InvalidServiceException(
                    "Invalid service: proxies and gateways of Consul's service mesh are not supported");
        }
        String id = body.text("ID").isEmpty() ? name : body.text("ID");
        if (Math.max(name.length(), id.length()) > MAX_NAME) {
            throw new InvalidServiceException(
                    "Invalid service: its name or id is longer than " + MAX_NAME + " characters");
        }
        ServiceDefinition.Builder service = ServiceDefinition.named(Labels.of(name))
                .id(Labels.ofInstance(id, agent))
                .address(body.text("Address").isEmpty() ? null : body.text("Address"))
                .port(body.number("Port"))
                .zone(new JsonBody(body.object("Locality")).text("Zone"))
                .withoutPortCheck()
                .consul(attributes(body, name, id));
        body.texts("Tags").stream().filter(tag -> !tag.isEmpty()).distinct().forEach(service::tag);
        body.textMap("Meta").forEach(service::meta);
        int passing = new JsonBody(body.object("Weights")).number("Passing");
        if (passing > 0) {
            service.weight((int) Math.min(MAX_WEIGHT, (long) passing * ServiceEntry.WEIGHT_UNIT));
        }
        List<JsonBody> checks = new ArrayList<>(body.objects("Checks"));
        JsonObject check = body.object("Check");
        if (!check.isEmpty()) {
            checks.add(new JsonBody(check));
        }
        for (int number = 1; number <= checks.size(); number++) {
            String defaultId = "service:" + id + (checks.size() == 1 ? "" : ":" + number);
            service.check(CheckBody.parse(checks.get(number - 1), defaultId, Check.defaultName(name)));
        }
        return service.build();
    }

    /** Returns the attributes that the registry does not have. */
    private static String attributes(JsonBody body, String name, String id) {
        JsonObject attributes = new JsonObject().put(Attributes.ID, id);
        if (!Labels.of(name).equals(name)) {
            attributes.put(Attributes.NAME, name);
        }
        if (!body.object("TaggedAddresses").isEmpty()) {
            attributes.put(Attributes.TAGGED_ADDRESSES, taggedAddresses(body.object("TaggedAddresses")));
        }
        if (!body.object("Weights").isEmpty()) {
            JsonBody weights = new JsonBody(body.object("Weights"));
            attributes.put(
                    Attributes.WEIGHTS,
                    new JsonObject()
                            .put("Passing", Math.max(1, weights.number("Passing")))
                            .put("Warning", Math.max(0, weights.number("Warning"))));
        }
        String region = new JsonBody(body.object("Locality")).text("Region");
        if (!region.isEmpty()) {
            attributes.put(Attributes.REGION, region);
        }
        if (body.flag("EnableTagOverride")) {
            attributes.put(Attributes.ENABLE_TAG_OVERRIDE, true);
        }
        return attributes.encode();
    }

    private static JsonObject taggedAddresses(JsonObject given) {
        JsonObject addresses = new JsonObject();
        for (String tag : given.fieldNames()) {
            if (!(given.getValue(tag) instanceof JsonObject object)) {
                throw new InvalidServiceException(
                        "Request decode failed: TaggedAddresses." + tag + " has to be an object with Address and Port");
            }
            JsonBody address = new JsonBody(object);
            addresses.put(
                    tag,
                    new JsonObject().put("Address", address.text("Address")).put("Port", address.number("Port")));
        }
        return addresses;
    }
}

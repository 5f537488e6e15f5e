package dev.rollcall.agent.cli.settings;

import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.model.StoredRules;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.YamlNode;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Turns the text of files into settings, with the records that read the same fields in the HTTP API and in the store. */
final class SettingsReader {
    final List<Declared> settings = new ArrayList<>();
    final List<String> problems = new ArrayList<>();

    private final FileSchema schema = FileSchema.ofFile();

    /** A value with the node that it was read from. */
    private record Part(Path file, YamlNode node, Object value) {
        JsonObject object() {
            return (JsonObject) value;
        }

        String place() {
            return file + ": " + node.place();
        }

        void forEachKey(BiConsumer<String, Part> action) {
            Map<String, YamlNode.Entry> entries = ((YamlNode.Mapping) node).entries();
            object().forEach(field -> action.accept(
                    field.getKey(),
                    new Part(
                            file,
                            Objects.requireNonNull(entries.get(field.getKey())).value(),
                            field.getValue())));
        }

        void forEachItem(Consumer<Part> action) {
            List<YamlNode> items = ((YamlNode.Sequence) node).items();
            for (int i = 0; i < items.size(); i++) {
                action.accept(new Part(file, items.get(i), ((JsonArray) value).getValue(i)));
            }
        }
    }

    void read(Path file, String text) {
        try {
            for (YamlNode document : YamlNode.parseAll(file, text)) {
                new Part(file, document, schema.read(document, "the file")).forEachKey(this::section);
            }
        } catch (ConfigException e) {
            problems.add(file + ": " + e.line());
        }
    }

    private void section(String name, Part section) {
        switch (name) {
            case "services" ->
                section.forEachKey((service, rules) -> rules.forEachKey(
                        (kind, rule) -> add(rule, () -> rule(Setting.Kind.parse(kind), label(service), rule))));
            case "defaultFailover" -> add(section, () -> rule(Setting.Kind.FAILOVER, "", section));
            case "external" ->
                section.forEachItem(one -> add(one, () -> new Setting(Setting.Kind.EXTERNAL, "", one.object(), "")));
            case "keys" -> section.forEachItem(one -> add(one, () -> keys(new JsonReader(one.object()))));
            case "links" ->
                section.forEachKey((site, link) -> add(link, () -> link(site, new JsonReader(link.object()))));
            case "grants" ->
                section.forEachKey((user, fields) -> fields.forEachKey((field, given) -> grants(user, field, given)));
            default -> {} // $schema
        }
    }

    private void add(Part part, Supplier<Setting> setting) {
        try {
            settings.add(new Declared(setting.get(), part.place()));
        } catch (InvalidServiceException | IllegalArgumentException invalid) {
            problems.add(part.place() + ": " + invalid.getMessage());
        }
    }

    private static String label(String service) {
        if (service.contains("*")) {
            throw new InvalidServiceException("'" + service + "' is no name of a service: name each service without *");
        }
        return Labels.of(Labels.requireName("service", service));
    }

    private static Setting rule(Setting.Kind kind, String service, Part rule) {
        return StoredRules.complete(new Setting(kind, service, rule.object(), ""));
    }

    private static Setting keys(JsonReader given) {
        if (given.has("adopt") == given.has("publish")) {
            throw new InvalidServiceException("a rule for keys needs either 'adopt' or 'publish'");
        }
        if (given.has("publish") && (given.has("services") || given.has("check"))) {
            throw new InvalidServiceException("'services' and 'check' are only for 'adopt'");
        }
        return KeyRule.decode(given).setting();
    }

    private static Setting link(String site, JsonReader given) {
        List<String> join = given.texts("join").stream()
                .map(url -> StoreEndpoint.parse(url).toString())
                .toList();
        List<String> services = given.texts("services").stream()
                .map(SettingsReader::label)
                .distinct()
                .toList();
        given.source().put("join", new JsonArray(join)).put("services", new JsonArray(services));
        return new Setting(
                Setting.Kind.LINK,
                SiteDirectory.requireName(site),
                SiteLink.decode(given).withoutSecrets(),
                "");
    }

    private void grants(String user, String field, Part given) {
        switch (field) {
            case Grants.READ ->
                add(given, () -> {
                    Setting reads = Grants.of(user, Roles.ofReaders());
                    return given.value().equals(true) ? reads : reads.absent();
                });
            case Grants.SYNC ->
                given.forEachKey((cluster, services) -> add(
                        services,
                        () -> Grants.of(
                                user,
                                Roles.ofSync(
                                        cluster,
                                        ((JsonArray) services.value())
                                                .stream().map(String::valueOf).toList()))));
            default ->
                given.forEachItem(item -> add(item, () -> Grants.of(user, Grants.role(field, (String) item.value()))));
        }
    }
}

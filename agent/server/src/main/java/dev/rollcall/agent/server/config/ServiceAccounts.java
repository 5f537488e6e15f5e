package dev.rollcall.agent.server.config;

import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.storage.api.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which ServiceAccounts of Kubernetes may join, each as {@code NAMESPACE/NAME}.
 *
 * @param voters the account of the voters
 * @param hosts the roles of other pods; the name, or both parts, may be {@code *}
 */
public record ServiceAccounts(String voters, Map<String, List<Role>> hosts) {
    private static final String PART = "[a-z0-9][a-z0-9.-]*";

    /** Reads the file of {@code --service-accounts-file}. */
    public static ServiceAccounts parse(Path file, byte[] content) throws IOException {
        try {
            JsonReader all =
                    known(new JsonReader(JsonInput.object("it", TextFile.decode(file, content))), "voters", "hosts");
            if (!all.text("voters").matches(PART + "/" + PART)) {
                throw new IllegalArgumentException("voters is not of the form NAMESPACE/ACCOUNT");
            }
            Map<String, List<Role>> hosts = new HashMap<>();
            for (String account : all.child("hosts").source().fieldNames()) {
                if (!account.matches(PART + "/(" + PART + "|\\*)|\\*/\\*")) {
                    throw new IllegalArgumentException(
                            "'" + account + "' is none of NAMESPACE/ACCOUNT, NAMESPACE/* and */*");
                }
                hosts.put(account, roles(known(all.child("hosts").child(account), "services", "sync")));
            }
            return new ServiceAccounts(all.text("voters"), hosts);
        } catch (IllegalArgumentException | InvalidServiceException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    private static JsonReader known(JsonReader object, String... fields) {
        for (String field : object.source().fieldNames()) {
            if (!List.of(fields).contains(field)) {
                throw new IllegalArgumentException(
                        "unknown field '" + field + "': use " + String.join(" and ", fields));
            }
        }
        return object;
    }

    private static List<Role> roles(JsonReader entry) {
        Stream<Role> services = entry.texts("services").stream()
                .map(name -> name.equals("*") ? Roles.ofAllServices() : Roles.ofService(name));
        String cluster = entry.text("sync");
        if (!cluster.isEmpty() && !Labels.of(cluster).equals(cluster)) {
            throw new IllegalArgumentException("sync takes a DNS label: use a-z, 0-9 and '-'");
        }
        return Stream.concat(
                        services,
                        Stream.of(cluster).filter(name -> !name.isEmpty()).map(Roles::ofImports))
                .distinct()
                .toList();
    }

    /** Returns the roles of the most specific entry; null if the account has none. */
    public @Nullable List<Role> rolesOf(String namespace, String account) {
        return Stream.of(namespace + "/" + account, namespace + "/*", "*/*")
                .map(hosts::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }
}

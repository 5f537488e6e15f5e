package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.TokenCreateRequest;
import dev.rollcall.storage.api.TokenCreateResponse;
import dev.rollcall.storage.api.TokenListRequest;
import dev.rollcall.storage.api.TokenListResponse;
import dev.rollcall.storage.api.TokenRevokeRequest;
import dev.rollcall.storage.api.TokenRevokeResponse;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "token",
        description =
                "Manages long-lived tokens, which are valid on every API and as the password of their user. Needs the role root.",
        subcommands = {TokenCommand.Create.class, TokenCommand.ListAll.class, TokenCommand.Revoke.class},
        footer = {"", "Example: rollcall token create payments --ttl 2160h > payments.token"})
final class TokenCommand {

    private static JsonObject encode(AccessToken token) {
        return new JsonObject()
                .put("id", token.getId())
                .put("user", token.getUser())
                .put("description", token.getDescription())
                .put("created", Times.utc(token.getCreatedMs()))
                .put("expires", token.getExpiresMs() == 0 ? null : Times.utc(token.getExpiresMs()));
    }

    @Command(
            name = "create",
            description = "Creates a token with the permissions of a user, and prints it. It cannot be shown again.",
            footer = {"", "Example: rollcall token create payments --ttl 2160h --description 'deploy job'"})
    static final class Create extends AuthCommand.Change implements Runnable {
        @Parameters(paramLabel = "USER", description = "an existing user, or a new one with --services or --lookups")
        private String user = "";

        @Option(
                names = "--ttl",
                paramLabel = "TIME",
                description = "time until it expires, such as 90m, 12h or 30d (default: never)")
        private @Nullable String ttl;

        @Option(names = "--description", paramLabel = "TEXT", description = "what it is for, as 'token list' shows it")
        private String description = "";

        @Option(
                names = "--services",
                paramLabel = "NAME,..",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                description =
                        "lets the user change these services first, and creates it without a password if it is new")
        private List<String> services = new ArrayList<>();

        @Option(names = "--lookups", description = "the same for a user that only looks up, such as a gateway")
        private boolean lookups;

        @Override
        public void run() {
            TokenCreateRequest request = TokenCreateRequest.newBuilder()
                    .setUser(user)
                    .setDescription(description)
                    .setTtlSeconds(ttl == null ? 0 : seconds(ttl))
                    .build();
            if (lookups || !services.isEmpty()) {
                grantFirst();
            }
            TokenCreateResponse created = send(EtcdMethod.TOKEN_CREATE, request, TokenCreateResponse.parser());
            printResult(encode(created.getToken()).put("token", created.getSecret()), created.getSecret());
        }

        private void grantFirst() {
            requireUser(user);
            List<Role> roles = services.isEmpty()
                    ? List.of(Roles.ofReaders())
                    : services.stream()
                            .map(service -> parse("--services: ", () -> Roles.ofService(service.strip())))
                            .toList();
            addUserWithoutPassword(user);
            roles.forEach(role -> grant(user, addRole(role)));
        }

        private long seconds(String text) {
            Duration time = Times.duration(text);
            if (time == null || time.toSeconds() < 1) {
                throw usage("--ttl '" + text
                        + "' is not a time of at least 1s: use a number with a unit, such as 90m, 12h or 30d");
            }
            return time.toSeconds();
        }
    }

    @Command(
            name = "list",
            description = "Lists the tokens, without their secrets.",
            footer = {"", "Example: rollcall token list payments"})
    static final class ListAll extends RootCommand implements Runnable {
        @Parameters(paramLabel = "USER", arity = "0..1", description = "only those of this user")
        private String user = "";

        @Override
        public void run() {
            var request = TokenListRequest.newBuilder().setUser(user).build();
            List<AccessToken> tokens = send(EtcdMethod.TOKEN_LIST, request, TokenListResponse.parser())
                    .getTokensList();
            Table table = new Table("ID", "USER", "CREATED", "EXPIRES", "DESCRIPTION");
            for (AccessToken token : tokens) {
                long expiresMs = token.getExpiresMs();
                String end = expiresMs <= System.currentTimeMillis() ? "expired" : Times.utc(expiresMs);
                String expires = expiresMs == 0 ? "never" : end;
                table.row(
                        token.getId(),
                        token.getUser(),
                        Times.utc(token.getCreatedMs()),
                        expires,
                        token.getDescription());
            }
            List<JsonObject> encoded = tokens.stream().map(TokenCommand::encode).toList();
            printResult(JsonObject.of("tokens", encoded), table.text());
        }
    }

    @Command(
            name = "revoke",
            description = "Ends a token on all agents within seconds.",
            footer = {"", "Example: rollcall token revoke 3f9a1c07be52"})
    static final class Revoke extends RootCommand implements Runnable {
        @Parameters(paramLabel = "ID", description = "as 'token list' shows it, or the token itself")
        private String given = "";

        @Override
        public void run() {
            String id = Objects.requireNonNullElse(TokenFormats.idOf(given.strip()), given.strip());
            var request = TokenRevokeRequest.newBuilder().setId(id).build();
            send(EtcdMethod.TOKEN_REVOKE, request, TokenRevokeResponse.parser());
            printResult(JsonObject.of("revoked", id), "token " + id + " is revoked");
        }
    }
}

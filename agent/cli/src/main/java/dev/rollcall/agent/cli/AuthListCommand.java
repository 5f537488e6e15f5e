package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.AuthUserListRequest;
import dev.rollcall.storage.api.AuthUserListResponse;
import dev.rollcall.storage.api.DescribeRequest;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.api.TrustRules;
import dev.rollcall.storage.api.User;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        description =
                "Lists the users with the services that they may change, and the invitations that still admit a host.",
        footer = {"", "Example: rollcall auth list"})
final class AuthListCommand extends RootCommand implements Runnable {
    @Override
    public void run() {
        DescribeResponse cluster;
        try (BlockingEtcdClient calls = etcdClient()) {
            cluster = read(calls);
        }
        Map<String, String> kinds = new HashMap<>();
        cluster.getEnrollmentsList()
                .forEach(holder ->
                        holder.getUsersList().forEach(user -> kinds.put(user, IdentityRows.kind(holder.getKind()))));
        Table users = new Table("USER", "KIND", "RIGHTS");
        JsonArray encoded = new JsonArray();
        for (User user : cluster.getUsersList()) {
            String name = user.getName().toStringUtf8();
            List<String> rights = IdentityRows.rights(user.getRolesList());
            users.row(name, kinds.getOrDefault(name, "user"), String.join(",", rights));
            encoded.add(JsonObject.of(
                    "name",
                    name,
                    "kind",
                    kinds.getOrDefault(name, "user"),
                    "rights",
                    rights,
                    "roles",
                    user.getRolesList()));
        }
        Table table = new Table("INVITATION", "KIND", "NAME", "RIGHTS", "USES LEFT", "EXPIRES");
        List<JsonObject> open = new ArrayList<>();
        for (Invitation each : cluster.getInvitationsList()) {
            if (TrustRules.isOpen(each, cluster.getNowMs())) {
                String kind = each.getEphemeral() ? "ephemeral" : IdentityRows.kind(each.getKind());
                String rights = String.join(",", IdentityRows.rights(each.getRolesList()));
                table.row(
                        each.getId(),
                        kind,
                        each.getName(),
                        rights,
                        each.getUses() - each.getUsed(),
                        Times.local(Times.utc(each.getExpiresMs())));
                open.add(IdentityRows.encode(each));
            }
        }
        printResult(
                JsonObject.of("users", encoded, "invitations", open),
                users.text() + (open.isEmpty() ? "" : "\n\n" + table.text()));
    }

    /** A store without an authority, such as etcd, has only users. */
    private static DescribeResponse read(BlockingEtcdClient calls) {
        try {
            return calls.callOrThrow(
                    EtcdMethod.DESCRIBE, DescribeRequest.getDefaultInstance(), DescribeResponse.parser());
        } catch (EtcdException e) {
            if (!e.text().equals(TrustErrors.noAuthority().text())) {
                throw new CommandException(e.text());
            }
        }
        return users(calls);
    }

    /** Returns the users with their roles, with the methods of etcd. */
    static DescribeResponse users(BlockingEtcdClient calls) {
        DescribeResponse.Builder all = DescribeResponse.newBuilder();
        for (String name : calls.call(
                        EtcdMethod.USER_LIST, AuthUserListRequest.getDefaultInstance(), AuthUserListResponse.parser())
                .getUsersList()) {
            var get = AuthUserGetRequest.newBuilder().setName(name).build();
            all.addUsersBuilder()
                    .setName(ByteString.copyFromUtf8(name))
                    .addAllRoles(calls.call(EtcdMethod.USER_GET, get, AuthUserGetResponse.parser())
                            .getRolesList());
        }
        return all.build();
    }
}

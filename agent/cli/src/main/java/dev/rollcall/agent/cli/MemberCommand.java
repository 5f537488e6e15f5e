package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberAddRequest;
import dev.rollcall.storage.api.MemberAddResponse;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberPromoteResponse;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberRemoveResponse;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.api.MemberUpdateResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "member",
        description = "Changes the membership of the cluster.",
        subcommands = {
            MemberCommand.Add.class,
            MemberCommand.Remove.class,
            MemberCommand.Update.class,
            MemberCommand.Promote.class,
            MemberCommand.ListAll.class
        },
        footer = {"", "Example: rollcall member add n4 --learner --peer-urls http://n4:2380"})
final class MemberCommand {
    static final String MEMBER = "hexadecimal ID, or name of a member that has been started";

    /** Base class of commands that change one member. The name of each is a verb that ends with e. */
    abstract static class ChangeCommand extends RemoteCommand implements Runnable {
        @Parameters(index = "0", paramLabel = "MEMBER", description = MEMBER)
        private String member = "";

        @Override
        public final void run() {
            try (BlockingEtcdClient calls = etcdClient()) {
                long id = idOf(calls, member);
                JsonArray members = MemberCommand.json(change(calls, id));
                out().println(json() ? members.encode() : "member " + Long.toHexString(id) + " " + name() + "d");
            }
        }

        /** Makes the change and returns the new member list. */
        abstract List<Member> change(BlockingEtcdClient calls, long id);
    }

    @Command(
            name = "add",
            description = {
                "Adds a member and prints the flags to start it with.",
                "A new voter counts towards the quorum before it is started: add a learner first and promote it later."
            },
            footer = {"", "Example: rollcall member add n4 --learner --peer-urls http://n4:2380"})
    static final class Add extends RemoteCommand implements Runnable {
        @Parameters(index = "0", paramLabel = "NAME", description = "name of the new member")
        private String name = "";

        @Option(
                names = "--peer-urls",
                paramLabel = "URL,..",
                required = true,
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                description = "peer URLs of the new member")
        private List<String> peerUrls = List.of();

        @Option(names = "--learner", description = "adds a non-voting member")
        private boolean learner;

        @Override
        public void run() {
            refuseIf(!name.matches("[^,=]+"), "a member cannot start with this name: choose one without ',' and '='");
            var request = MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).setIsLearner(learner);
            MemberAddResponse response;
            try (BlockingEtcdClient calls = etcdClient()) {
                List<Member> members = list(calls);
                requireReachable(members);
                if (members.stream().map(Member::getName).anyMatch(name::equals)) {
                    throw new CommandException("no member added: another one has the name " + name
                            + ". Choose a new name, or remove that member first");
                }
                response = calls.call(EtcdMethod.MEMBER_ADD, request.build(), MemberAddResponse.parser());
            }
            Member added = response.getMember();
            if (json()) {
                out().println(MemberCommand.json(response.getMembersList()).encode());
                return;
            }
            out().println("member " + Long.toHexString(added.getID()) + " added; start it with");
            out().println("  --name " + name + " \\");
            out().println("  --initial-advertise-peer-urls " + String.join(",", added.getPeerURLsList()) + " \\");
            out().println("  --initial-cluster " + initialCluster(response.getMembersList(), added.getID()) + " \\");
            out().println("  --initial-cluster-state existing");
        }

        /** A new member on another host could not connect to members that advertise a loopback address. */
        private void requireReachable(List<Member> members) {
            try {
                if (peerUrls.stream().anyMatch(Add::isLoopback)) {
                    return;
                }
            } catch (IllegalArgumentException e) {
                throw new CommandException("--peer-urls: " + e.getMessage());
            }
            for (Member member : members) {
                List<String> urls = member.getPeerURLsList();
                if (!urls.isEmpty() && urls.stream().allMatch(Add::isLoopback)) {
                    throw new CommandException("no member added: the peer URLs of " + member.getName() + ", "
                            + String.join(",", urls)
                            + ", are not reachable from other hosts. Run 'rollcall member update " + member.getName()
                            + " --peer-urls http://ADDRESS:2380', restart the member, and try again");
                }
            }
        }

        private static boolean isLoopback(String url) {
            return HostAddress.isLoopback(StoreEndpoint.parse(url).host());
        }

        private String initialCluster(List<Member> members, long added) {
            List<String> urls = new ArrayList<>();
            for (Member member : members) {
                String known = member.getName().isEmpty() ? Long.toHexString(member.getID()) : member.getName();
                String memberName = member.getID() == added ? name : known;
                member.getPeerURLsList().forEach(url -> urls.add(memberName + "=" + url));
            }
            return String.join(",", urls);
        }
    }

    @Command(
            name = "remove",
            description = "Removes a member permanently. Its process exits.",
            footer = {"", "Example: rollcall member remove n3"})
    static final class Remove extends ChangeCommand {
        @Override
        List<Member> change(BlockingEtcdClient calls, long id) {
            var request = MemberRemoveRequest.newBuilder().setID(id);
            return calls.call(EtcdMethod.MEMBER_REMOVE, request.build(), MemberRemoveResponse.parser())
                    .getMembersList();
        }
    }

    @Command(
            name = "update",
            description = "Changes the peer URLs of a member.",
            footer = {"", "Example: rollcall member update n3 --peer-urls http://10.0.0.9:2380"})
    static final class Update extends ChangeCommand {
        @Option(
                names = "--peer-urls",
                paramLabel = "URL,..",
                required = true,
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                description = "new peer URLs")
        private List<String> peerUrls = List.of();

        @Override
        List<Member> change(BlockingEtcdClient calls, long id) {
            var request = MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(peerUrls);
            return calls.call(EtcdMethod.MEMBER_UPDATE, request.build(), MemberUpdateResponse.parser())
                    .getMembersList();
        }
    }

    @Command(
            name = "promote",
            description = "Promotes a learner that has caught up to a voter.",
            footer = {"", "Example: rollcall member promote n4"})
    static final class Promote extends ChangeCommand {
        @Override
        List<Member> change(BlockingEtcdClient calls, long id) {
            var request = MemberPromoteRequest.newBuilder().setID(id);
            return calls.call(EtcdMethod.MEMBER_PROMOTE, request.build(), MemberPromoteResponse.parser())
                    .getMembersList();
        }
    }

    @Command(
            name = "list",
            description = "Lists the cluster's members. For their state, use rollcall members.",
            footer = {"", "Example: rollcall member list --endpoints n1:2379"})
    static final class ListAll extends RemoteCommand implements Runnable {
        @Override
        public void run() {
            List<Member> members;
            try (BlockingEtcdClient calls = etcdClient()) {
                members = list(calls);
            }
            Table table = new Table("ID", "NAME", "ROLE", "PEER URLS", "CLIENT URLS");
            for (Member member : members) {
                String peerUrls = String.join(",", member.getPeerURLsList());
                String clientUrls = String.join(",", member.getClientURLsList());
                table.row(Long.toHexString(member.getID()), member.getName(), role(member), peerUrls, clientUrls);
            }
            out().println(json() ? MemberCommand.json(members).encode() : table.text());
        }
    }

    static List<Member> list(BlockingEtcdClient calls) {
        var request = MemberListRequest.newBuilder().setLinearizable(true);
        return calls.call(EtcdMethod.MEMBER_LIST, request.build(), MemberListResponse.parser())
                .getMembersList();
    }

    /** Finds the ID of a member by ID or name. */
    static long idOf(BlockingEtcdClient calls, String member) {
        // A member that has not started has an empty name, which an unset variable of a script must not select.
        List<Member> found = list(calls).stream()
                .filter(row -> (!member.isEmpty() && row.getName().equals(member))
                        || Long.toHexString(row.getID()).equalsIgnoreCase(member))
                .toList();
        if (found.size() != 1) {
            throw new CommandException(
                    found.isEmpty()
                            ? "the cluster has no member '" + member + "'"
                            : found.size() + " members have the name '" + member
                                    + "': use an ID of 'rollcall member list'");
        }
        return found.get(0).getID();
    }

    private static String role(Member member) {
        return member.getIsLearner() ? "learner" : "voter";
    }

    private static JsonArray json(List<Member> members) {
        JsonArray rows = new JsonArray();
        for (Member member : members) {
            rows.add(new JsonObject()
                    .put("id", Long.toHexString(member.getID()))
                    .put("name", member.getName())
                    .put("role", role(member))
                    .put("peerUrls", new JsonArray(new ArrayList<>(member.getPeerURLsList())))
                    .put("clientUrls", new JsonArray(new ArrayList<>(member.getClientURLsList()))));
        }
        return rows;
    }
}

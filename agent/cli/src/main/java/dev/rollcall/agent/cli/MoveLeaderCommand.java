package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.api.MoveLeaderRequest;
import dev.rollcall.storage.api.MoveLeaderResponse;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.json.JsonObject;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "move-leader",
        description = "Transfers leadership to a member. The endpoints must include the current leader.",
        footer = {"", "Example: rollcall move-leader n2 --endpoints n1:2379,n2:2379,n3:2379"})
final class MoveLeaderCommand extends RemoteCommand implements Runnable {
    @Parameters(index = "0", paramLabel = "MEMBER", description = MemberCommand.MEMBER)
    private String member = "";

    @Override
    public void run() {
        try (BlockingEtcdClient calls = etcdClient()) {
            long id = MemberCommand.idOf(calls, member);
            var request = MoveLeaderRequest.newBuilder().setTargetID(id).build();
            StoreEndpoint leader = leader(calls, endpoints());
            BlockingEtcdClient.await(calls.start(leader, EtcdMethod.MOVE_LEADER, request, MoveLeaderResponse.parser()));
            String hexId = Long.toHexString(id);
            printResult(new JsonObject().put("leader", hexId), "member " + hexId + " is now the leader");
        }
    }

    private static StoreEndpoint leader(BlockingEtcdClient calls, List<StoreEndpoint> endpoints) {
        for (StoreEndpoint endpoint : endpoints) {
            try {
                StatusResponse status = BlockingEtcdClient.await(calls.status(endpoint));
                if (status.getLeader() != 0
                        && status.getLeader() == status.getHeader().getMemberId()) {
                    return endpoint;
                }
            } catch (CommandException e) {
                // Try the next endpoint.
            }
        }
        throw new CommandException("none of the endpoints is the leader: list all members in --endpoints");
    }
}

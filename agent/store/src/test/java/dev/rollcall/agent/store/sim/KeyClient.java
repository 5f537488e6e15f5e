package dev.rollcall.agent.store.sim;

import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.apply.RandomCommands;
import java.util.List;

/** Reads, writes and compacts a few keys, with leases that it never renews. */
final class KeyClient {
    private final Simulation world;
    private final String name;
    private final RandomCommands commands;
    private final int maxPause;
    private final int compactsOneIn;
    private SimHost host;

    KeyClient(Simulation world, String name, int maxPause) {
        this.world = world;
        this.name = name;
        this.commands = new RandomCommands(world.random);
        this.maxPause = maxPause;
        this.compactsOneIn = world.anyOf(List.of(30, 300, 3_000));
        this.host = world.anyOf(world.hosts);
    }

    void next() {
        if (!world.hasClients()) {
            return;
        }
        if (world.oneIn(compactsOneIn)) {
            call(
                    EtcdMethod.COMPACT,
                    CompactionRequest.newBuilder()
                            .setRevision(world.someRevision())
                            .setPhysical(world.oneIn(4))
                            .build());

        } else {
            switch (world.random.nextInt(16)) {
                case 0, 1, 2 -> call(EtcdMethod.PUT, commands.put());
                case 3 -> call(EtcdMethod.DELETE_RANGE, commands.delete());
                case 4, 5, 6 -> call(EtcdMethod.TXN, commands.txn(world.history.model.revision(), 1));
                case 7 ->
                    call(
                            EtcdMethod.LEASE_GRANT,
                            LeaseGrantRequest.newBuilder()
                                    .setID(commands.lease())
                                    .setTTL(2)
                                    .build());
                default ->
                    call(
                            EtcdMethod.RANGE,
                            commands.range().toBuilder()
                                    .setSerializable(world.oneIn(5))
                                    .setRevision(world.oneIn(4) ? world.someRevision() : 0)
                                    .build());
            }
        }
    }

    /** Revokes a lease and grants it again, so that both can get into the log just before its expiry. */
    private void replaceAtExpiry(LeaseGrantRequest lease) {
        world.timeline.after(lease.getTTL() * Simulation.SECOND + world.random.nextInt(-10_000, 20_000), () -> {
            if (world.hasClients()) {
                world.calls.start(
                        name,
                        host,
                        EtcdMethod.LEASE_REVOKE,
                        LeaseRevokeRequest.newBuilder().setID(lease.getID()).build(),
                        call -> {});
                world.calls.start(name, host, EtcdMethod.LEASE_GRANT, lease, call -> {});
            }
        });
    }

    private void call(EtcdMethod method, Message request) {
        world.calls.start(name, host, method, request, call -> {
            if (request instanceof LeaseGrantRequest lease && call.response != null) {
                replaceAtExpiry(lease);
            }
            boolean served = call.hasEnded() && !call.wasRefused();
            if (world.oneIn(served ? 50 : 2)) {
                host = world.anyOf(world.hosts);
            }
            world.timeline.after(world.random.nextInt(served && world.hasFaults() ? maxPause : 100_000), this::next);
        });
    }
}

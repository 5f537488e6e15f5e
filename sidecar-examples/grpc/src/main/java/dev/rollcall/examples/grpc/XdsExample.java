package dev.rollcall.examples.grpc;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import java.util.concurrent.TimeUnit;

/**
 * Calls gRPC's health service of a service by its name. It needs no class of Rollcall: {@code io.grpc:grpc-xds} on the class path,
 * and the output of {@code rollcall xds bootstrap grpc} in the file that {@code GRPC_XDS_BOOTSTRAP} names.
 */
public final class XdsExample {
    private XdsExample() {}

    /** @param args the name of the service */
    public static void main(String[] args) {
        if (args.length != 1) {
            System.err.println("usage: XdsExample SERVICE");
            System.exit(2);
        }
        ManagedChannel channel = Grpc.newChannelBuilder("xds:///" + args[0], InsecureChannelCredentials.create())
                .build();
        try {
            var health = HealthGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
            var response = health.check(HealthCheckRequest.getDefaultInstance());
            System.out.println(args[0] + ": " + response.getStatus());
        } catch (StatusRuntimeException e) {
            System.err.println(args[0] + ": " + e.getMessage());
            System.exit(1);
        } finally {
            channel.shutdownNow();
        }
    }
}

package dev.rollcall.agent.testing.it.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.adapters.xds.XdsProto.ClusterLoadAssignment;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryResponse;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Follows the assignment of one name. */
record XdsSubscriber(Consumer<List<Seen>> listener) implements ResponseListener {
    private static final String METHOD =
            "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";

    static List<Seen> endpoints(Host host, String name) {
        return host.follow("xds " + name, listener -> {
            GrpcClient grpc = new GrpcClient(1);
            host.onClose(grpc::close);
            GrpcChannel channel =
                    grpc.connect(new StoreEndpoint("127.0.0.1", host.port)).join();
            byte[] request = DiscoveryRequest.newBuilder()
                    .setTypeUrl("type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment")
                    .addResourceNames(name)
                    .build()
                    .toByteArray();
            channel.eventLoop()
                    .execute(() ->
                            channel.open(METHOD, new XdsSubscriber(listener)).send(request));
        });
    }

    @Override
    public void onMessage(ByteBuf message) {
        try {
            DiscoveryResponse response = DiscoveryResponse.parseFrom(ByteBufUtil.getBytes(message));
            List<Seen> found = new ArrayList<>();
            for (var locality : ClusterLoadAssignment.parseFrom(
                            response.getResources(0).getValue())
                    .getEndpointsList()) {
                for (var one : locality.getLbEndpointsList()) {
                    var socket = one.getEndpoint().getAddress().getSocketAddress();
                    int weight = one.getLoadBalancingWeight().getValue();
                    // Envoy obeys the weight of the endpoint, and gRPC divides that of the locality.
                    assertEquals(
                            weight * locality.getLbEndpointsCount(),
                            locality.getLoadBalancingWeight().getValue());
                    found.add(new Seen("", "", socket.getAddress(), socket.getPortValue(), weight));
                }
            }
            listener.accept(found);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void onClose(@Nullable String error) {}
}

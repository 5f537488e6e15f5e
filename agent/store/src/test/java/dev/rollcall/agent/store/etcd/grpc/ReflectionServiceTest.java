package dev.rollcall.agent.store.etcd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.storage.api.ServerReflectionRequest;
import dev.rollcall.storage.api.ServerReflectionResponse;
import dev.rollcall.storage.api.ServiceResponse;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the definitions of the services as grpcurl does. */
class ReflectionServiceTest {
    private static final int NOT_FOUND = 5;

    private final ApiFixture server = new ApiFixture();
    private final StoreEndpoint endpoint =
            ServerFixture.endpoint(server.serve(new MemoryBackend(), 0, ConnectionLimits.DEFAULT, true));
    private final GrpcClient client = GrpcClient.client(server.vertx());

    @AfterEach
    void close() {
        server.call(client::close);
        server.close();
    }

    private ServerReflectionResponse ask(String version, ServerReflectionRequest.Builder request) {
        ServiceMethod<Buffer, Buffer> method = ServiceMethod.client(
                ServiceName.create("grpc.reflection." + version + ".ServerReflection"),
                "ServerReflectionInfo",
                GrpcMessageEncoder.IDENTITY,
                GrpcMessageDecoder.IDENTITY);
        Buffer response = server.call(() -> client.request(
                        SocketAddress.inetSocketAddress(endpoint.port(), endpoint.host()), method)
                .compose(call -> {
                    call.end(Buffer.buffer(request.build().toByteArray()));
                    return call.response().compose(answer -> answer.last());
                }));
        try {
            return ServerReflectionResponse.parseFrom(response.getBytes());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    /** The files that the server sends describe every method of the API, and none that is not served. */
    @ParameterizedTest
    @ValueSource(strings = {"v1", "v1alpha"})
    void describesAllMethods(String version) throws Exception {
        Set<String> services = new TreeSet<>();
        for (ServiceResponse service : ask(
                        version, ServerReflectionRequest.newBuilder().setListServices("*"))
                .getListServicesResponse()
                .getServiceList()) {
            services.add(service.getName());
        }
        Set<String> described = new TreeSet<>();
        Set<String> served = new TreeSet<>();
        for (EtcdMethod method : EtcdMethod.values()) {
            served.add(method.method());
            assertTrue(services.contains(method.service()), method + " is not in " + services);
            FileDescriptor file =
                    build(ask(version, ServerReflectionRequest.newBuilder().setFileContainingSymbol(method.service()))
                            .getFileDescriptorResponse()
                            .getFileDescriptorProtoList());
            String name = method.service().substring(method.service().indexOf('.') + 1);
            file.findServiceByName(name).getMethods().forEach(each -> described.add(each.getName()));
        }
        assertEquals(served, described);
    }

    /** Builds the first file from the others, which it imports. */
    private static FileDescriptor build(List<ByteString> files) throws Exception {
        Map<String, FileDescriptorProto> byName = new HashMap<>();
        for (ByteString file : files) {
            FileDescriptorProto proto = FileDescriptorProto.parseFrom(file);
            byName.put(proto.getName(), proto);
        }
        return build(FileDescriptorProto.parseFrom(files.get(0)), byName);
    }

    private static FileDescriptor build(FileDescriptorProto file, Map<String, FileDescriptorProto> byName)
            throws Exception {
        FileDescriptor[] imports = new FileDescriptor[file.getDependencyCount()];
        for (int i = 0; i < imports.length; i++) {
            imports[i] = build(Objects.requireNonNull(byName.get(file.getDependency(i))), byName);
        }
        return FileDescriptor.buildFrom(file, imports);
    }

    @Test
    void unknownSymbolIsNotFound() {
        ServerReflectionRequest.Builder unknown =
                ServerReflectionRequest.newBuilder().setFileContainingSymbol("no.Such");
        assertEquals(NOT_FOUND, ask("v1", unknown).getErrorResponse().getErrorCode());
    }
}

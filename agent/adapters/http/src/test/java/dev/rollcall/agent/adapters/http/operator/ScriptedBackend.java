package dev.rollcall.agent.adapters.http.operator;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.AlarmMember;
import dev.rollcall.storage.api.AlarmResponse;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** Stub member whose state is set by the test. */
final class ScriptedBackend implements Backend {
    final List<AlarmType> alarms = new CopyOnWriteArrayList<>();
    final List<Member> members = new CopyOnWriteArrayList<>();
    volatile long id = 1;
    volatile long leader = 1;
    volatile long term = 7;
    volatile boolean learner;
    volatile @Nullable EtcdException linearizableFails;
    volatile @Nullable EtcdException serializableFails;
    volatile boolean silent;

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        if (silent) {
            return Promise.<byte[]>promise().future();
        }
        return switch (method) {
            case RANGE -> range(request);
            case ALARM -> {
                AlarmResponse.Builder response = AlarmResponse.newBuilder();
                alarms.forEach(alarm -> response.addAlarms(
                        AlarmMember.newBuilder().setMemberID(1).setAlarm(alarm)));
                yield Future.succeededFuture(response.build().toByteArray());
            }
            case STATUS -> Future.succeededFuture(status());
            case MEMBER_LIST ->
                Future.succeededFuture(MemberListResponse.newBuilder()
                        .addAllMembers(members)
                        .build()
                        .toByteArray());
            default -> Future.failedFuture("not supported by this stub: " + method);
        };
    }

    byte[] status() {
        return StatusResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setMemberId(id))
                .setLeader(leader)
                .setRaftTerm(term)
                .setRaftAppliedIndex(40 + id)
                .setIsLearner(learner)
                .setVersion("3.6.1")
                .setDbSize(8_192)
                .setDbSizeInUse(4_096)
                .setDbSizeQuota(1 << 20)
                .addErrors("NOSPACE")
                .build()
                .toByteArray();
    }

    private Future<byte[]> range(byte[] request) {
        try {
            boolean serializable = RangeRequest.parseFrom(request).getSerializable();
            EtcdException failure = serializable ? serializableFails : linearizableFails;
            return failure == null
                    ? Future.succeededFuture(RangeResponse.getDefaultInstance().toByteArray())
                    : Future.failedFuture(failure);
        } catch (InvalidProtocolBufferException e) {
            return Future.failedFuture(e);
        }
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        throw new UnsupportedOperationException("this stub does not support streams");
    }
}

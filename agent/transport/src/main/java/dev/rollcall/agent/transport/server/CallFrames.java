package dev.rollcall.agent.transport.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;

/** Receives the frames of one connection: begins calls, refuses those that exceed a limit, and limits control frames. */
final class CallFrames extends Http2FrameAdapter {
    private final GrpcConnection connection;
    private final ReadinessGate gate;
    private final EventLoopLimiter limiter;
    private final ControlFrameLimiter controlFrames;
    private boolean settingsAcknowledged;

    CallFrames(GrpcConnection connection, GrpcConnection.Parts parts) {
        this.connection = connection;
        this.gate = parts.gate();
        this.limiter = parts.limiter();
        this.controlFrames = new ControlFrameLimiter(parts.limits());
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext context,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean last) {
        Http2Stream stream = connection.connection().stream(streamId);
        if (connection.call(stream) == null && stream.state() != Http2Stream.State.HALF_CLOSED_LOCAL) {
            begin(stream, headers);
        }
        ServerCall call = connection.call(stream);
        if (last && call != null) {
            call.receivedEnd();
        }
    }

    private void begin(Http2Stream stream, Http2Headers headers) {
        GrpcService service = gate.service();
        if (service == null) {
            connection.reset(stream, Http2Error.REFUSED_STREAM);
            return;
        }
        Http2Headers refusal = RequestHeaders.refusal(headers);
        if (refusal == null && !limiter.acceptsCall()) {
            refusal = GrpcHeaders.trailers(service.overloaded(), true);
        }
        if (refusal != null) {
            connection.writeHeaders(stream, refusal, true);
            return;
        }
        MessageDeframer reader = new MessageDeframer(
                service.maxMessageBytes(), limiter.streamWindowBytes(), RequestHeaders.encoding(headers));
        connection.open(stream, reader, RequestHeaders.timeoutMs(headers)).start(service.handler(), headers);
    }

    @Override
    public int onDataRead(ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean last) {
        ServerCall call = connection.call(connection.connection().stream(streamId));
        return call == null ? data.readableBytes() + padding : call.received(data, padding, last);
    }

    @Override
    public void onSettingsAckRead(ChannelHandlerContext context) throws Http2Exception {
        if (!settingsAcknowledged) {
            settingsAcknowledged = true;
            connection.windowChanged();
        }
    }

    @Override
    public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
        controlFrames.frame(1);
        controlFrames.ping(connection.hasResponded(), connection.connection().numActiveStreams() > 0);
    }

    @Override
    public void onPingAckRead(ChannelHandlerContext context, long data) {
        connection.pingAcknowledged(data);
    }

    @Override
    public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings) throws Http2Exception {
        // Netty's codec visits every stream to update its window.
        controlFrames.frame(1 + connection.connection().numActiveStreams() / 100);
        connection.settingsReceived();
    }
}

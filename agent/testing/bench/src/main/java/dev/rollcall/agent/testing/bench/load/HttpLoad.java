package dev.rollcall.agent.testing.bench.load;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Requests one path over HTTP/1.1 until it is closed, on each connection after the previous response. */
public final class HttpLoad implements AutoCloseable {
    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("bench-http", true), NioIoHandler.newFactory());
    private final byte[] request;
    private final AtomicLong responses = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();

    public HttpLoad(InetSocketAddress server, String path, int connections) {
        request = ("GET " + path + " HTTP/1.1\r\nHost: " + server.getHostString() + "\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII);
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(new HttpResponseDecoder(), new Client());
                    }
                });
        for (int i = 0; i < connections; i++) {
            send(bootstrap.connect(server).syncUninterruptibly().channel());
        }
    }

    /** Returns the responses per second during the next seconds. */
    public double perSecond(double seconds) throws InterruptedException {
        long before = responses.get();
        long startNanos = System.nanoTime();
        Thread.sleep((long) (seconds * 1_000));
        return (responses.get() - before) * 1e9 / (System.nanoTime() - startNanos);
    }

    /** Returns the number of responses with another status than 200, and of ended connections. */
    public long failed() {
        return failed.get();
    }

    private void send(Channel channel) {
        var unused = channel.writeAndFlush(Unpooled.wrappedBuffer(request), channel.voidPromise());
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class Client extends SimpleChannelInboundHandler<HttpObject> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
            if (part instanceof HttpResponse head && !head.status().equals(HttpResponseStatus.OK)) {
                failed.incrementAndGet();
            }
            if (part instanceof LastHttpContent) {
                responses.incrementAndGet();
                send(context.channel());
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            failed.incrementAndGet();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var unused = context.close();
        }
    }
}

package dev.rollcall.agent.runtime;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd the state of this process if its unit has {@code Type=notify}. Does nothing otherwise. Thread-safe.
 *
 * @see <a href="https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html">sd_notify(3)</a>
 */
public final class SystemdNotifier implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SystemdNotifier.class);

    private final @Nullable EventLoopGroup group;
    private final @Nullable Channel channel;

    private SystemdNotifier(@Nullable EventLoopGroup group, @Nullable Channel channel) {
        this.group = group;
        this.channel = channel;
    }

    /**
     * Connects to systemd.
     *
     * @param socket value of {@code NOTIFY_SOCKET}; null without systemd
     */
    public static SystemdNotifier to(@Nullable String socket) {
        if (socket == null || socket.isEmpty() || !Epoll.isAvailable()) {
            return new SystemdNotifier(null, null);
        }
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        // A name that begins with @ is in the abstract namespace.
        String path = socket.startsWith("@") ? '\0' + socket.substring(1) : socket;
        try {
            Channel channel = new Bootstrap()
                    .group(group)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(new DomainSocketAddress(path))
                    .sync()
                    .channel();
            return new SystemdNotifier(group, channel);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) { // Netty throws checked exceptions that it does not declare
            log.warn("cannot notify systemd at {}: {}", socket, e.getMessage());
        }
        var unused = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        return new SystemdNotifier(null, null);
    }

    /** Asks for more time until the agent is ready. */
    public void starting(long moreMs) {
        send("EXTEND_TIMEOUT_USEC=" + TimeUnit.MILLISECONDS.toMicros(moreMs));
    }

    public void ready() {
        send("READY=1");
    }

    public void stopping() {
        send("STOPPING=1");
    }

    private void send(String state) {
        if (channel != null) {
            var unused = channel.writeAndFlush(Unpooled.copiedBuffer(state, StandardCharsets.UTF_8));
        }
    }

    @Override
    public void close() {
        if (group != null) {
            var unused = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}

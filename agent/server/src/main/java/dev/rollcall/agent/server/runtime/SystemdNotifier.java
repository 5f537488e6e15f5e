package dev.rollcall.agent.server.runtime;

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
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd the state of this process if its unit has {@code Type=notify}. Does nothing otherwise. Thread-safe.
 *
 * <p>The JDK has no datagram sockets in the Unix domain, so this class uses Netty's native library. That library is not available on
 * all processors, or if {@code /tmp} is mounted noexec. The fallback is the program {@code systemd-notify}, which needs
 * {@code NotifyAccess=all} in the unit.
 *
 * @see <a href="https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html">sd_notify(3)</a>
 */
public final class SystemdNotifier implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SystemdNotifier.class);

    private final @Nullable EventLoopGroup group;
    private final Consumer<String> sender;

    private SystemdNotifier(@Nullable EventLoopGroup group, Consumer<String> sender) {
        this.group = group;
        this.sender = sender;
    }

    /**
     * Connects to systemd.
     *
     * @param socket value of {@code NOTIFY_SOCKET}; null without systemd
     */
    public static SystemdNotifier to(@Nullable String socket) {
        if (socket == null || socket.isEmpty()) {
            return new SystemdNotifier(null, state -> {});
        }
        if (!Epoll.isAvailable()) {
            return new SystemdNotifier(null, SystemdNotifier::runSystemdNotify);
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
            return new SystemdNotifier(group, state -> {
                var unused = channel.writeAndFlush(Unpooled.copiedBuffer(state, StandardCharsets.UTF_8));
            });
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) { // Netty throws checked exceptions that it does not declare
            log.warn("cannot notify systemd at {}: {}", socket, e.getMessage());
        }
        var unused = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        return new SystemdNotifier(null, state -> {});
    }

    /** Asks for more time until the agent is ready. */
    public void starting(long moreMs) {
        sender.accept("EXTEND_TIMEOUT_USEC=" + TimeUnit.MILLISECONDS.toMicros(moreMs));
    }

    public void ready() {
        sender.accept("READY=1");
    }

    public void stopping() {
        sender.accept("STOPPING=1");
    }

    /** Does not wait for the program, because the caller may be an event loop. */
    private static void runSystemdNotify(String state) {
        try {
            new ProcessBuilder("systemd-notify", state).inheritIO().start();
        } catch (IOException e) {
            log.warn("cannot notify systemd of {}: {}", state, e.getMessage());
        }
    }

    @Override
    public void close() {
        if (group != null) {
            var unused = group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}

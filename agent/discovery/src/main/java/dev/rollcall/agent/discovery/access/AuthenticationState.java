package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.http.StoreErrors;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Whether the store requires authentication, as far as this agent has seen. It decides what the agent's records show, and what
 * callers may do while the store is away. Until the store has responded, its answer in an earlier run counts. Without either, an
 * agent with a user assumes that it does. Thread-safe.
 */
public final class AuthenticationState {
    private volatile boolean enabled;
    private volatile boolean known;
    private volatile boolean saved;
    private volatile @Nullable String lastToken;
    /** Learns what takes no call: the state of the member in this process, or a login of this agent. */
    private volatile Runnable poll = () -> {};

    private Consumer<Boolean> listener = now -> {};
    private Consumer<Boolean> saver = now -> {};

    /** @param hasUser whether this agent is configured with a user */
    public AuthenticationState(boolean hasUser) {
        this.enabled = hasUser;
    }

    public boolean isEnabled() {
        poll.run();
        return enabled;
    }

    /** Whether the store has said in this run that it needs no authentication. */
    boolean isDisabled() {
        return !isEnabled() && known;
    }

    /** Whether the store has answered in this run. */
    boolean isKnown() {
        poll.run();
        return known;
    }

    /** Whether the store has answered, in this run or an earlier one. */
    boolean hasAnswer() {
        return isKnown() || saved;
    }

    /** Sets the only listener, and tells it the current state. */
    public synchronized void listen(Consumer<Boolean> newListener) {
        listener = newListener;
        newListener.accept(enabled);
    }

    /** Sets the receiver of the first answer of the store, and of each that differs from the last. It must not block. */
    public synchronized void saveWith(Consumer<Boolean> newSaver) {
        saver = newSaver;
        if (known) {
            newSaver.accept(enabled);
        }
    }

    /** Applies the answer of an earlier run, unless the store has responded. */
    public synchronized void assume(boolean earlier) {
        if (!known) {
            change(earlier);
            saved = true;
        }
    }

    /** Applies an answer of the store. */
    public void set(boolean now) {
        if (now != enabled || !known) {
            synchronized (this) {
                change(now);
                known = true;
                saver.accept(now);
            }
        }
    }

    private void change(boolean now) {
        if (now != enabled) {
            enabled = now;
            listener.accept(now);
        }
    }

    /**
     * Returns a backend that learns from the calls of this agent, so that the state costs no calls of its own.
     *
     * @param caughtUp false while the member in this process is new, and may lack the users
     * @param ofMember returns the state of the member in this process; null if there is none
     * @param token returns the token of the agent's last login
     */
    public Backend observe(
            Backend own,
            BooleanSupplier caughtUp,
            Supplier<@Nullable Boolean> ofMember,
            Supplier<@Nullable String> token) {
        poll = () -> {
            Boolean member = ofMember.get();
            String login = token.get();
            if (member != null && (member || caughtUp.getAsBoolean())) {
                set(member);
            } else if (member == null && login != null) {
                learn(null, null, login);
            }
        };
        return new UnaryInterceptor(own, (method, request, context) -> {
            Future<byte[]> response = own.unary(method, request, context);
            // etcd serves some other methods without a user.
            return (method == EtcdMethod.RANGE || method == EtcdMethod.TXN || method == EtcdMethod.READ_RANGES)
                            && caughtUp.getAsBoolean()
                    ? response.onComplete(ended -> learn(ended.cause(), ofMember.get(), token.get()))
                    : response;
        });
    }

    /** A token outlasts authentication, so only a new one tells anything. */
    private void learn(@Nullable Throwable failure, @Nullable Boolean ofMember, @Nullable String token) {
        if (ofMember != null) {
            set(ofMember);
        } else if (failure != null) {
            if (StoreErrors.isDenied(failure)) {
                set(true);
            }
        } else if (token == null || !token.equals(lastToken)) {
            lastToken = token;
            set(token != null);
        }
    }
}

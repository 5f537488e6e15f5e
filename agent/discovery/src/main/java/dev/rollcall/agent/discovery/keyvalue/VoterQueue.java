package dev.rollcall.agent.discovery.keyvalue;

import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.agents.AdmitResponse;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.registry.core.store.mirror.CatchUp;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The queue of the voter that an etcd client uses. etcd refuses the request for a place.
 *
 * @param holdsStore whether this agent is a member itself, and so needs no place
 */
public record VoterQueue(EtcdClient client, BooleanSupplier holdsStore, Supplier<Crowd> agents)
        implements CatchUp.Store {
    @Override
    public Pacing.Ticket ask(CatchUp.Answers answers) {
        if (holdsStore.getAsBoolean()) {
            answers.ended(new UnsupportedOperationException("a member does not wait in its own queue"));
            return Pacing.Ticket.NONE;
        }
        Place place = new Place(client, answers);
        place.ask();
        return place;
    }

    @Override
    public boolean isOutage(Throwable cause) {
        return KeyValueException.isOutage(cause);
    }

    @Override
    public Crowd crowd() {
        return agents.get();
    }

    /** One place in the queue. An agent with a user has no valid token at its start, nor after a restart of its voter. */
    private static final class Place implements Pacing.Ticket, StreamSink {
        private final EtcdClient client;
        private final CatchUp.Answers answers;
        private Runnable leave = () -> {};
        private boolean loggedIn;
        private boolean left;

        Place(EtcdClient client, CatchUp.Answers answers) {
            this.client = client;
            this.answers = answers;
        }

        synchronized void ask() {
            if (!left) {
                leave = client.askForAdmission(this);
            }
        }

        @Override
        public synchronized void close() {
            left = true;
            leave.run();
        }

        @Override
        public void send(byte[] message) {
            Requests.parseResponse(AdmitResponse.parser(), message)
                    .onComplete(
                            admission -> {
                                if (admission.getGranted()) {
                                    answers.admitted();
                                } else {
                                    answers.queued();
                                }
                            },
                            cause -> answers.ended(EtcdKeyValue.translate(cause)));
        }

        @Override
        public void end(@Nullable EtcdException error) {
            EtcdException cause = error == null ? EtcdError.TIMEOUT_CONNECTION_LOST.exception() : error;
            if (loggedIn || !AuthenticatedBackend.needsLogin(cause.text())) {
                answers.ended(EtcdKeyValue.translate(cause));
                return;
            }
            // Unlike a stream, a call waits for the login, and fails with its error.
            loggedIn = true;
            client.call(EtcdMethod.MEMBER_LIST, MemberListRequest.getDefaultInstance(), MemberListResponse.parser())
                    .onComplete(members -> ask(), failure -> answers.ended(EtcdKeyValue.translate(failure)));
        }
    }
}

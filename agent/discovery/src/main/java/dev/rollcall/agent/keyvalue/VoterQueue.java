package dev.rollcall.agent.keyvalue;

import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.agent.client.WatchListener;
import dev.rollcall.common.crowd.Crowd;
import dev.rollcall.common.store.CatchUp;
import dev.rollcall.common.store.HistoryLostException;
import dev.rollcall.common.store.KeySource;
import dev.rollcall.common.store.Pacing;
import dev.rollcall.registry.port.KeyValueException;
import dev.rollcall.storage.api.Event;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The queue of the voter that an etcd client uses. etcd and the voters of earlier releases refuse the request for a place.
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
        KeySource.Watch place = client.askForAdmission(new WatchListener() {
            @Override
            public void events(long revision, List<Event> none) {
                answers.admitted();
            }

            @Override
            public void compacted(long compactRevision) {
                answers.ended(new HistoryLostException("the store takes the request for a watch"));
            }

            @Override
            public void closed(Throwable cause) {
                answers.ended(EtcdKeyValue.translate(cause));
            }
        });
        var unused = place.opened().thenRun(answers::queued);
        return place::close;
    }

    @Override
    public boolean isOutage(Throwable cause) {
        return KeyValueException.isOutage(cause);
    }

    @Override
    public Crowd crowd() {
        return agents.get();
    }
}

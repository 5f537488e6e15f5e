package dev.rollcall.raft.scenario;

import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.driver.HandshakeResult;
import dev.rollcall.raft.testcluster.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Scenario commands for messages in flight. */
final class NetworkCommands {
    private final TestCluster cluster;
    private final MessageText messages;
    private final Map<String, List<Message>> kept;

    /** @param kept messages that were removed from the network, by name */
    NetworkCommands(TestCluster cluster, MessageText messages, Map<String, List<Message>> kept) {
        this.cluster = cluster;
        this.messages = messages;
        this.kept = kept;
    }

    /** Executes a command and returns its output, or null if the command is unknown here. */
    @Nullable
    List<String> execute(CommandArguments words) {
        switch (words.name()) {
            case "deliver" -> cluster.deliver(new MessageFilter(words.from(0)));
            case "deliver-one" -> deliverOne(new MessageFilter(words.from(0)));
            case "settle" -> cluster.settle();
            case "drop" -> cluster.take(new MessageFilter(words.from(0)));
            case "keep" -> kept.put(words.word(0), cluster.take(new MessageFilter(words.from(1))));
            case "copy" -> {
                MessageFilter which = new MessageFilter(words.from(1));
                kept.put(words.word(0), cluster.wire().stream().filter(which).toList());
            }
            case "put" -> kept.getOrDefault(words.word(0), List.of()).forEach(cluster::inject);
            case "reverse" -> {
                List<Message> order = new ArrayList<>(cluster.intercept());
                for (int i = order.size() - 1; i >= 0; i--) {
                    cluster.inject(order.get(i));
                }
            }
            case "inject" -> cluster.inject(messages.parse(words.word(0), words.settings()));
            case "lose" -> cluster.loseAlso(new MessageFilter(words.from(0)));
            case "isolate" -> isolate(words.ids(0, List.of()));
            case "split" -> split(words.ids(0, List.of()));
            case "heal" -> cluster.heal();
            case "require-handshakes" -> cluster.requireHandshakes();
            case "handshake" -> {
                long from = words.number(0);
                long to = words.number(1);
                HandshakeResult welcome = cluster.member(to).handshakeWith(cluster.member(from));
                return List.of(to + " to " + from + " " + welcome.verdict());
            }
            default -> {
                return null;
            }
        }
        return List.of();
    }

    @SuppressWarnings("ReferenceEquality") // An equal message may be on the wire twice.
    private void deliverOne(MessageFilter which) {
        Message first = cluster.wire().stream().filter(which).findFirst().orElseThrow();
        cluster.deliver(m -> m == first);
    }

    private void isolate(List<Long> alone) {
        Predicate<Message> cut = m -> alone.contains(m.from()) || alone.contains(m.to());
        cluster.loseAlso(cut);
    }

    private void split(List<Long> side) {
        cluster.loseAlso(m -> side.contains(m.from()) != side.contains(m.to()));
    }
}

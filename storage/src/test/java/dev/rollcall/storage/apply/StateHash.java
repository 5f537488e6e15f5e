package dev.rollcall.storage.apply;

import java.util.List;

/** Compares the states of members. */
public final class StateHash {
    private StateHash() {}

    /**
     * Hash of all replicated state: keys, leases, alarms, members and users. Equal on all members of one JVM at the same
     * applied index, whatever they have flushed or swept. Reads every value; apply thread.
     */
    public static int of(ReplicatedState state) {
        return List.of(
                        state.kv().hashKv(0),
                        state.leases().rows(),
                        state.leases().ids().stream()
                                .map(state.leases()::digest)
                                .toList(),
                        state.alarms().rows(),
                        state.members().rows(),
                        state.members().removed(),
                        state.auth().state().enabled(),
                        state.auth().state().revision(),
                        state.auth().state().users().hashCode(),
                        state.auth().state().roles().hashCode(),
                        state.auth().state().trust().hashCode(),
                        state.auth().audit().records().hashCode())
                .toString()
                .hashCode();
    }
}

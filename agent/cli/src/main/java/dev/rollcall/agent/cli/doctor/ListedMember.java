package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.registry.model.JsonReader;
import java.util.List;
import java.util.stream.Stream;

/**
 * A member in the list of an agent.
 *
 * @param id in hexadecimal
 * @param name empty for a member that was never started
 * @param responds whether it responded to the agent that returned the list
 * @param applied index of the last applied entry; 0, like its sizes, if it does not respond
 * @param errors such as alarms
 */
record ListedMember(
        String id,
        String name,
        boolean learner,
        boolean leader,
        boolean responds,
        long applied,
        StoreSize store,
        List<String> errors,
        List<String> peerUrls,
        List<String> clientUrls) {

    /** Size of a store, the part in use and the maximum size. */
    record StoreSize(long bytes, long inUseBytes, long quotaBytes) {}

    static List<ListedMember> parse(HttpResult list) {
        // Another program may respond with an array too.
        return list.json().children(HttpResult.ARRAY).stream()
                .filter(member -> member.has("role") && member.has("peerUrls"))
                .map(ListedMember::of)
                .toList();
    }

    private static ListedMember of(JsonReader member) {
        return new ListedMember(
                member.text("id"),
                member.text("name"),
                "learner".equals(member.text("role")),
                member.flag("leader"),
                member.has("term"),
                member.longNumber("applied"),
                new StoreSize(
                        member.longNumber("dbSize"), member.longNumber("dbSizeInUse"), member.longNumber("dbQuota")),
                member.texts("errors"),
                urls(member, "peerUrls"),
                urls(member, "clientUrls"));
    }

    /** Without unix sockets, which only their own machine can use. */
    private static List<String> urls(JsonReader object, String key) {
        return object.texts(key).stream().filter(url -> !url.startsWith("unix")).toList();
    }

    boolean voter() {
        return !learner;
    }

    /** Whether it has been started at least once. Only then it has a name. */
    boolean started() {
        return !name.isEmpty();
    }

    /** Name for the user. */
    String label() {
        return started() ? name : id;
    }

    List<String> urls() {
        return Stream.concat(clientUrls.stream(), peerUrls.stream()).toList();
    }
}

package dev.rollcall.agent.cli.doctor;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/**
 * A member in the list of an agent.
 *
 * @param id in hexadecimal
 * @param name empty for a member that was never started
 * @param responds whether it responded to the agent that returned the list
 * @param status all 0 and empty if it does not respond
 */
record ListedMember(
        String id,
        String name,
        boolean learner,
        boolean leader,
        boolean responds,
        Status status,
        List<String> peerUrls,
        List<String> clientUrls) {

    /**
     * What a member reports about itself.
     *
     * @param applied index of the last applied entry
     * @param errors such as alarms
     */
    record Status(long applied, StoreSize store, List<String> errors) {}

    /** Size of a store, the part in use and the maximum size. */
    record StoreSize(long bytes, long inUseBytes, long quotaBytes) {}

    static List<ListedMember> parse(String list) {
        // Another program may respond with an array too.
        return objects(new JsonArray(list))
                .filter(member -> member.containsKey("role") && member.containsKey("peerUrls"))
                .map(ListedMember::of)
                .toList();
    }

    private static ListedMember of(JsonObject member) {
        return new ListedMember(
                member.getString("id", ""),
                member.getString("name", ""),
                "learner".equals(member.getString("role")),
                Boolean.TRUE.equals(member.getValue("leader")),
                member.getValue("term") != null,
                new Status(
                        number(member, "applied"),
                        new StoreSize(
                                number(member, "dbSize"), number(member, "dbSizeInUse"), number(member, "dbQuota")),
                        strings(member, "errors")),
                urls(member, "peerUrls"),
                urls(member, "clientUrls"));
    }

    private static long number(JsonObject object, String key) {
        return object.getValue(key) instanceof Number number ? number.longValue() : 0;
    }

    private static List<String> strings(JsonObject object, String key) {
        return object.getValue(key) instanceof JsonArray array
                ? array.stream().map(String::valueOf).toList()
                : List.of();
    }

    /** Without unix sockets, which only their own machine can use. */
    private static List<String> urls(JsonObject object, String key) {
        return strings(object, key).stream()
                .filter(url -> !url.startsWith("unix"))
                .toList();
    }

    /** The objects of an array. Other elements are ignored, since agent and command may have different versions. */
    static Stream<JsonObject> objects(JsonArray array) {
        return array.stream().filter(JsonObject.class::isInstance).map(JsonObject.class::cast);
    }

    /** Whether a list has the sizes and alarms of its members. Those of release 8a8d120 do not. */
    static boolean haveDetails(List<ListedMember> list) {
        return list.stream().anyMatch(member -> member.status().store().bytes() > 0);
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

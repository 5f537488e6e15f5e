package dev.rollcall.agent.testing.it.shipped;

import io.vertx.core.json.JsonObject;

/** A passing instance that a client of the store writes, with an address that a registration refuses. */
record RawRecord(String service, String id, String address) {
    String key() {
        return "rollcall/instances/" + service + "/" + id;
    }

    String value() {
        return JsonObject.of("service", service, "id", id, "address", address, "port", 8080)
                .put("status", "passing")
                .put("agent", JsonObject.of("id", "other"))
                .encode();
    }
}

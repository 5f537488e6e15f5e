package dev.rollcall.registry.dns;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.EndpointTable;
import io.vertx.core.Future;
import java.util.List;
import org.apiguardian.api.API;

/** The two questions of DNS that concern all services. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface DnsCatalog {
    /** Returns the instances at an IP address in its canonical form. */
    Future<List<Instance>> at(String address);

    /** Whether any instance has a tag, which decides whether a name such as {@code _canary.service} exists. */
    Future<Boolean> hasTag(String tag);

    /** Answers from a table that holds all services. */
    static DnsCatalog of(EndpointTable table) {
        return new TableNames(table::snapshot);
    }
}

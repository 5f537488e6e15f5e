package dev.rollcall.registry.core.table.records;

import java.nio.file.Path;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** When a table holds only the services that are used. The public record {@code OnDemand} describes the options. */
public interface HoldOptions {
    BooleanSupplier allowed();

    boolean always();

    Set<String> pinned();

    @Nullable
    Path savedNames();
}

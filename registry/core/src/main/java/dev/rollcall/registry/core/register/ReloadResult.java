package dev.rollcall.registry.core.register;

import java.util.List;

/** What {@link LocalRegistrar#reconfigure} has done. Each element is the service and the id of an instance: {@code web/web-1}. */
public record ReloadResult(List<String> added, List<String> changed, List<String> removed) {
    public ReloadResult {
        added = List.copyOf(added);
        changed = List.copyOf(changed);
        removed = List.copyOf(removed);
    }
}

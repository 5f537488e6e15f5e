package dev.rollcall.registry.core.table;

import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints of a {@link ServiceView}, which are selected when they are first read. Most states of a large service are replaced
 * before a client reads them, and selecting for each would make a change cost as much as the whole list. Immutable to its readers.
 */
public final class Endpoints extends AbstractList<ServiceInstance> implements RandomAccess {
    private final List<ServiceInstance> instances;
    private final ServiceRules rules;
    private volatile @Nullable List<ServiceInstance> selected;
    private volatile int suspects = -1;

    /** @param instances immutable */
    Endpoints(List<ServiceInstance> instances, ServiceRules rules) {
        this.instances = instances;
        this.rules = rules;
    }

    private List<ServiceInstance> selected() {
        List<ServiceInstance> known = selected;
        if (known == null) {
            known = rules.endpointsOf(instances);
            selected = known;
        }
        return known;
    }

    @Override
    public ServiceInstance get(int index) {
        return selected().get(index);
    }

    @Override
    public int size() {
        return selected().size();
    }

    /** Returns the number of suspects among all instances. */
    int suspects() {
        int known = suspects;
        if (known < 0) {
            known = 0;
            for (ServiceInstance instance : instances) {
                known += instance.status() == Status.SUSPECT ? 1 : 0;
            }
            suspects = known;
        }
        return known;
    }
}

package dev.rollcall.agent.catalog;

import dev.rollcall.registry.table.ServiceView;
import java.util.List;

/**
 * The instances that match a filter.
 *
 * @param index index of the table snapshot that was searched
 * @param services services with matching instances, sorted by name; each contains only the matching instances
 */
public record Selection(long index, List<ServiceView> services) {}

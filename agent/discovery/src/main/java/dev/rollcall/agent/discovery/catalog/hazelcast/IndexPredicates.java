package dev.rollcall.agent.discovery.catalog.hazelcast;

import com.hazelcast.query.Predicate;
import com.hazelcast.query.Predicates;
import dev.rollcall.agent.discovery.catalog.IndexedInstance;
import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.agent.discovery.catalog.filter.Field;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Translates the indexable part of a filter into Hazelcast predicates. The result selects a superset of the matching
 * instances: negations, regular expressions, substrings and fields without an index are left to the filter itself.
 */
final class IndexPredicates {
    private IndexPredicates() {}

    /** Returns the indexable part of a filter; null if there is none. */
    static @Nullable Expression<ServiceInstance> indexed(Expression<ServiceInstance> filter) {
        if (filter instanceof Expression.And<ServiceInstance> and) {
            List<Expression<ServiceInstance>> parts = indexed(and.operands());
            return parts.isEmpty() ? null : parts.size() == 1 ? parts.get(0) : new Expression.And<>(parts);
        }
        if (filter instanceof Expression.Or<ServiceInstance> or) {
            List<Expression<ServiceInstance>> parts = indexed(or.operands());
            return parts.size() == or.operands().size() ? new Expression.Or<>(parts) : null;
        }
        return predicateOf(filter) == null ? null : filter;
    }

    private static List<Expression<ServiceInstance>> indexed(List<Expression<ServiceInstance>> operands) {
        return operands.stream()
                .map(IndexPredicates::indexed)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the predicate for an expression returned by {@link #indexed}. */
    static Predicate<String, IndexedInstance> predicate(Expression<ServiceInstance> indexed) {
        if (indexed instanceof Expression.And<ServiceInstance> and) {
            return Predicates.and(predicates(and.operands()));
        }
        if (indexed instanceof Expression.Or<ServiceInstance> or) {
            return Predicates.or(predicates(or.operands()));
        }
        return Objects.requireNonNull(predicateOf(indexed));
    }

    private static Predicate<?, ?>[] predicates(List<Expression<ServiceInstance>> operands) {
        return operands.stream().map(IndexPredicates::predicate).toArray(Predicate<?, ?>[]::new);
    }

    private static @Nullable Predicate<String, IndexedInstance> predicateOf(Expression<ServiceInstance> test) {
        if (test instanceof Expression.TextEqual equal) {
            String key = equal.selector().key();
            return switch (equal.selector().field()) {
                case SERVICE -> Predicates.equal("service", equal.value());
                case ID -> Predicates.equal("ids[any]", equal.value().toLowerCase(Locale.ROOT));
                case ADDRESS -> Predicates.equal("address", equal.value());
                case STATUS -> Predicates.equal("status", equal.value());
                case ZONE -> Predicates.equal("zone", equal.value());
                case META ->
                    key == null ? null : Predicates.equal("meta[any]", IndexedInstance.pair(key, equal.value()));
                default -> null;
            };
        }
        if (test instanceof Expression.NumberEqual equal && equal.field() == Field.PORT) {
            return Predicates.equal("port", equal.value());
        }
        if (test instanceof Expression.Contains contains && contains.selector().field() == Field.TAGS) {
            return Predicates.equal("tags[any]", contains.value());
        }
        return null;
    }
}

package dev.rollcall.agent.discovery.catalog.filter;

import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;

/**
 * Condition of a filter. The records are the parts that an index can evaluate. Negated operators ({@code !=}, {@code not in}, ..)
 * invert the plain operator, also for a missing metadata key. On a missing key only {@code is empty} is true.
 */
public interface Expression<T> {
    /**
     * Whether a record matches. The time is linear in its size.
     *
     * @param checkpoint called before each test and while a regular expression reads a long text; it may throw to abort
     */
    boolean test(T item, Runnable checkpoint);

    /** True if all operands are true. */
    record And<T>(List<Expression<T>> operands) implements Expression<T> {
        @Override
        public boolean test(T item, Runnable checkpoint) {
            for (Expression<T> operand : operands) {
                if (!operand.test(item, checkpoint)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** True if at least one operand is true. */
    record Or<T>(List<Expression<T>> operands) implements Expression<T> {
        @Override
        public boolean test(T item, Runnable checkpoint) {
            for (Expression<T> operand : operands) {
                if (operand.test(item, checkpoint)) {
                    return true;
                }
            }
            return false;
        }
    }

    default Expression<T> negate() {
        return (item, checkpoint) -> !test(item, checkpoint);
    }

    /** Text equality. */
    record TextEqual(Selector selector, String value) implements Expression<ServiceInstance> {
        @Override
        public boolean test(ServiceInstance instance, Runnable checkpoint) {
            checkpoint.run();
            return selector.hasText(instance, selector.field() == Field.ID ? value::equalsIgnoreCase : value::equals);
        }
    }

    /** Number equality. */
    record NumberEqual(Field field, long value) implements Expression<ServiceInstance> {
        @Override
        public boolean test(ServiceInstance instance, Runnable checkpoint) {
            checkpoint.run();
            return field.number(instance) == value;
        }
    }

    /** True if a text contains the value, the tags include it, or the metadata has it as a key. */
    record Contains(Selector selector, String value) implements Expression<ServiceInstance> {
        @Override
        public boolean test(ServiceInstance instance, Runnable checkpoint) {
            checkpoint.run();
            return switch (selector.kind()) {
                case LIST -> instance.tags().contains(value);
                case MAP -> instance.meta().containsKey(value);
                default -> selector.hasText(instance, text -> text.contains(value));
            };
        }
    }
}

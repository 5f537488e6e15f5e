package dev.rollcall.registry.model;

/** The preconditions of the model. Each throws {@link InvalidServiceException}; {@code what} names the value in its message. */
final class Validation {
    private Validation() {}

    /** @param problem a constant, so that valid values cost no text */
    static void check(boolean valid, String problem) {
        if (!valid) {
            throw new InvalidServiceException(problem);
        }
    }

    /** @param problem has a {@code %s} in place of the value */
    static void check(boolean valid, String problem, Object value) {
        if (!valid) {
            throw new InvalidServiceException(problem.replace("%s", value.toString()));
        }
    }

    static void checkLength(String what, String text, int max) {
        if (text.length() > max) {
            throw new InvalidServiceException(what + " is too long: use at most " + max + " characters");
        }
    }

    static void checkCount(String what, int count, int max) {
        if (count > max) {
            throw new InvalidServiceException(count + " " + what + " are too many: use at most " + max);
        }
    }

    static void checkRange(String what, int number, int max) {
        if (number < 1 || number > max) {
            throw new InvalidServiceException(what + " " + number + " is out of range: use 1 to " + max);
        }
    }
}

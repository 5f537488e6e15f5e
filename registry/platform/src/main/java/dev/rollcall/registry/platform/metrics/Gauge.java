package dev.rollcall.registry.platform.metrics;

/** A value that can increase and decrease. Thread-safe. */
public final class Gauge {
    private volatile double value;

    Gauge() {}

    /** Sets the value. */
    public void set(double newValue) {
        value = newValue;
    }

    double value() {
        return value;
    }
}

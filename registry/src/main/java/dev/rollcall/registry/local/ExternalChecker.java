package dev.rollcall.registry.local;

/** @deprecated use {@link dev.rollcall.registry.external.ExternalChecker} */
@Deprecated(since = "0.3.0")
public final class ExternalChecker extends dev.rollcall.registry.external.ExternalChecker {
    public ExternalChecker(LocalServices local, ExternalServices services) {
        super(local, services);
    }
}

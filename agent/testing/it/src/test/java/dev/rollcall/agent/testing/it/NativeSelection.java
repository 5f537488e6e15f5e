package dev.rollcall.agent.testing.it;

import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.PostDiscoveryFilter;

/** Applies {@link NativeOnly}. Failsafe's own filter of tags separates short tests from long ones. */
public final class NativeSelection implements PostDiscoveryFilter {
    @Override
    public FilterResult apply(TestDescriptor test) {
        return FilterResult.includedIf(
                NativeExecutable.UNDER_TEST || !test.getTags().contains(TestTag.create(NativeOnly.TAG)));
    }
}

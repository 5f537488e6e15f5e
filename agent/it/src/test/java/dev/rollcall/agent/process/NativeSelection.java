package dev.rollcall.agent.process;

import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.PostDiscoveryFilter;

/** Applies {@link NativeOnly} and {@link Smoke}. Failsafe's own filter of tags separates short tests from long ones. */
public final class NativeSelection implements PostDiscoveryFilter {
    @Override
    public FilterResult apply(TestDescriptor test) {
        Set<TestTag> tags = test.getTags();
        return FilterResult.includedIf((NativeExecutable.UNDER_TEST || !tags.contains(TestTag.create(NativeOnly.TAG)))
                && (!TestBuild.SMOKE || tags.contains(TestTag.create(Smoke.TAG))));
    }
}

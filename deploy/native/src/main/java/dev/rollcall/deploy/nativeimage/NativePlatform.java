package dev.rollcall.deploy.nativeimage;

import dev.rollcall.registry.platform.runtime.Platform;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The runtime of the native executable. The builder creates the instance. */
public final class NativePlatform implements Platform {
    private final Set<String> topLevelDomains;

    public NativePlatform() throws IOException {
        topLevelDomains = Platform.super.topLevelDomains();
    }

    @Override
    public boolean isJvm() {
        return false;
    }

    /** References take eight bytes here. */
    @Override
    public long heapBytes() {
        return Runtime.getRuntime().maxMemory() / 4 * 3;
    }

    @Override
    public int processors() {
        return ControlGroup.ofThisProcess().processors(Platform.super.processors());
    }

    @Override
    public Optional<List<String>> command(Tool tool) {
        return Tools.command(tool);
    }

    @Override
    public Set<String> topLevelDomains() {
        return topLevelDomains;
    }
}

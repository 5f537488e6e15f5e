package dev.rollcall.spring;

import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.util.ClassUtils;

/**
 * Lets an application on Boot 4 start without Spring Cloud's BOM.
 *
 * <p>Such an application gets the Spring Cloud jars that the starter declares, which are for Boot 3.5. Their interfaces
 * work on Boot 4, but their auto-configurations fail, so this filter leaves those out. If the application uses other
 * parts of Spring Cloud, the versions are its own choice, and Spring Cloud's verifier reports them.
 */
final class CloudVersionFilter implements AutoConfigurationImportFilter {
    private static final String CLOUD = "org.springframework.cloud.";
    private static final Pattern BROUGHT_BY_STARTER =
            Pattern.compile(Pattern.quote(CLOUD) + "(autoconfigure|client|commons|configuration|loadbalancer)\\..*");

    /** Returns whether the application runs Boot 4 or later with Spring Cloud for Boot 3. */
    static boolean cloudIsTooOld() {
        return !SpringBootVersion.getVersion().startsWith("3.")
                && ClassUtils.isPresent(CLOUD + "client.ServiceInstance", CloudVersionFilter.class.getClassLoader())
                && String.valueOf(ServiceInstance.class.getPackage().getImplementationVersion())
                        .startsWith("4.");
    }

    @Override
    public boolean[] match(@Nullable String[] candidates, AutoConfigurationMetadata metadata) {
        boolean skipCloud = cloudIsTooOld()
                && Arrays.stream(candidates)
                        .filter(CloudVersionFilter::isCloud)
                        .allMatch(BROUGHT_BY_STARTER.asMatchPredicate());
        boolean[] included = new boolean[candidates.length];
        for (int i = 0; i < candidates.length; i++) {
            included[i] = !(skipCloud && isCloud(candidates[i]));
        }
        return included;
    }

    private static boolean isCloud(@Nullable String candidate) {
        return candidate != null && candidate.startsWith(CLOUD);
    }
}

/** Instances that are copies from an outside source, such as a Kubernetes cluster. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.imports;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;

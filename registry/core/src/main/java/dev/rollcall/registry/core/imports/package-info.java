/** Instances that are copies from an outside source, such as a Kubernetes cluster. */
@NullMarked
package dev.rollcall.registry.core.imports;

import org.jspecify.annotations.NullMarked;

/** Copies the instances of other sites into the local store. */
@NullMarked
package dev.rollcall.registry.core.imports.sites;

import org.jspecify.annotations.NullMarked;

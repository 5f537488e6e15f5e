/** Copies the instances of other sites into the local store. */
@NullMarked
package dev.rollcall.registry.sites;

import org.jspecify.annotations.NullMarked;

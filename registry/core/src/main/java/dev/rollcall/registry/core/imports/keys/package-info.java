/** Adopts the keys of etcd's frameworks as instances, and publishes instances as such keys. */
@NullMarked
package dev.rollcall.registry.core.imports.keys;

import org.jspecify.annotations.NullMarked;

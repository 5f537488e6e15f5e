/** Creates and connects the service discovery of one agent: its endpoint table and its local services. */
@NullMarked
package dev.rollcall.registry.core;

import org.jspecify.annotations.NullMarked;

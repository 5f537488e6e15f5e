/** Service discovery: registers local services in a key-value store and looks up all services. */
@NullMarked
package dev.rollcall.registry.core;

import org.jspecify.annotations.NullMarked;

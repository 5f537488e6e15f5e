/** Services, instances, health check definitions, and the format of instance records in the store. */
@NullMarked
package dev.rollcall.registry.model;

import org.jspecify.annotations.NullMarked;

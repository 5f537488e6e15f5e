/** The values of discovery, with their keys and their JSON: instances, definitions, targets, rules and sites. */
@NullMarked
package dev.rollcall.registry.model;

import org.jspecify.annotations.NullMarked;

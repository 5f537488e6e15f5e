/** Routes that register and change instances, and set the rules of their services. */
@NullMarked
package dev.rollcall.agent.adapters.http.instances;

import org.jspecify.annotations.NullMarked;

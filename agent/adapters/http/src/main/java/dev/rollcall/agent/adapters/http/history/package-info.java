/** The history of instances over HTTP. */
@NullMarked
package dev.rollcall.agent.adapters.http.history;

import org.jspecify.annotations.NullMarked;

/** The history of instances over HTTP. */
@NullMarked
package dev.rollcall.agent.http.history;

import org.jspecify.annotations.NullMarked;

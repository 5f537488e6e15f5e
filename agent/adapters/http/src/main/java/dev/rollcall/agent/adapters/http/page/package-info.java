/** The web page. */
@NullMarked
package dev.rollcall.agent.adapters.http.page;

import org.jspecify.annotations.NullMarked;

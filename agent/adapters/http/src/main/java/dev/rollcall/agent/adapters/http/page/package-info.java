/** The web page. */
@NullMarked
package dev.rollcall.agent.http.page;

import org.jspecify.annotations.NullMarked;

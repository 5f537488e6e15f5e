/** What all parts of an agent share: status codes, the version, heap shares, and parsers of values. */
@NullMarked
package dev.rollcall.agent.base;

import org.jspecify.annotations.NullMarked;

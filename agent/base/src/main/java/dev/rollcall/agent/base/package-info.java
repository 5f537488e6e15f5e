/** What all parts of an agent share: status codes, the version, heap shares, and parsers of values. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.base;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;

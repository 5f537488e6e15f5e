/** What all HTTP APIs share: parameters, errors, filters of hosts and origins, and responses in parts. */
@NullMarked
package dev.rollcall.agent.transport.http;

import org.jspecify.annotations.NullMarked;

/** The syntax that the libraries and the agent must agree on: addresses, labels, targets and text. Internal. */
@NullMarked
package dev.rollcall.client.syntax;

import org.jspecify.annotations.NullMarked;

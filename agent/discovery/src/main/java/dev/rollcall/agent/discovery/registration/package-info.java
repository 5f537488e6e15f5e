/** The one way in: decides on each registration and change of an instance, whichever API has received it. */
@NullMarked
package dev.rollcall.agent.discovery.registration;

import org.jspecify.annotations.NullMarked;

/** How an agent founds or joins a cluster with an authority, and keeps its certificate current. */
@NullMarked
package dev.rollcall.agent.server.identity;

import org.jspecify.annotations.NullMarked;

/**
 * Runs agents, services and gateways as processes, and checks their behaviour during failures. Start with {@link
 * dev.rollcall.examples.demo.DemoScenario}.
 */
@NullMarked
package dev.rollcall.examples.demo;

import org.jspecify.annotations.NullMarked;

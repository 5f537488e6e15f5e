/** Reads Consul's service and check definition files, in JSON and HCL. Loaded only with {@code --config-dir}. */
@NullMarked
package dev.rollcall.agent.adapters.consul.config;

import org.jspecify.annotations.NullMarked;

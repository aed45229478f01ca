// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.replica.clock.ClockMonitor;
import dev.weir.replica.clock.core.ClockAnomaly;

import java.util.UUID;

/// The node's identity, build version and clock state.
///
/// @param commit the git commit of the build; empty if unknown
/// @param clock reports whether the node's clock is reliable
public record ServerIdentity(
        UUID clusterId, int nodeId, String version, String commit, ClockMonitor clock) {

    /// Returns a description of the clock anomaly that currently suspends time-based retention, or
    /// an empty string if there is none.
    public String clockWarning() {
        return clock.anomaly().map(ClockAnomaly::description).orElse("");
    }
}

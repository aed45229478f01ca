// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

/// A coarse measure of the share of time that a broker spends in garbage collection pauses. The
/// controller uses it to move leaderships away from overloaded brokers.
public enum GcPressure {
    /// The broker can take over the leaderships of an overloaded one.
    NORMAL,
    /// The broker still works, but more load could overload it.
    ELEVATED,
    /// The broker is stalled by garbage collection, or was until recently. Other brokers should
    /// lead.
    OVERLOADED
}

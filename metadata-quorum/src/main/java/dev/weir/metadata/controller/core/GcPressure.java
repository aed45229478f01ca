// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

/// How much of its time a broker spends in garbage collection pauses.
public enum GcPressure {
    /// The broker can take over the leaderships of an overloaded one.
    NORMAL,
    /// The broker still works, but more load could overload it.
    ELEVATED,
    /// The broker is stuck in garbage collection, or was until recently. Others should lead.
    OVERLOADED
}

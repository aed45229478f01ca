// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.replica.core.OffsetQuery;

/// Where reading begins.
public sealed interface ReadStart {

    /// At an offset that the log must have.
    record At(long offset) implements ReadStart {}

    /// At the offset that the leader finds.
    record Lookup(OffsetQuery query) implements ReadStart {}
}

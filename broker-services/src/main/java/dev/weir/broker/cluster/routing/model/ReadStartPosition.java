// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.model;

import dev.weir.replica.core.fetch.OffsetQuery;

/// The position at which a consumer starts reading a partition: an explicit offset, or one that the
/// leader looks up.
public sealed interface ReadStartPosition {

    /// An explicit offset, which must be within the log.
    record At(long offset) implements ReadStartPosition {}

    /// The offset that the leader finds for `query`.
    record Lookup(OffsetQuery query) implements ReadStartPosition {}
}

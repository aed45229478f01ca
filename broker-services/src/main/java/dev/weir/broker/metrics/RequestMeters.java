// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metrics;

/// Counts what clients ask and get. Any thread; never blocks.
public interface RequestMeters {

    /// Counts nothing.
    RequestMeters NONE = new RequestMeters() {};

    /// A client's produce request came.
    ///
    /// @param bytes size of the request message
    default void produceReceived(long bytes) {}

    /// Records were stored here and acknowledged.
    default void produced(long records) {}

    /// Records were stored at another node, to which this one had passed them on.
    default void produceForwarded(long records) {}

    /// A request had to wait for memory.
    default void budgetWait() {}

    /// Batches of this node went to a reader.
    ///
    /// @param bytes size of the batches
    default void fetched(long bytes) {}

    /// Damaged batches were left out, as the callers of `Consume` streams wanted it.
    default void skipped(long batches) {}

    /// Batches of another node went to a reader through this one.
    ///
    /// @param bytes size of the batches
    default void fetchForwarded(long bytes) {}

    /// A call or request was refused.
    ///
    /// @param api `produce`, `fetch`, `group`, `metadata` or `admin`
    /// @param reason the documented reason
    default void rejected(String api, String reason) {}

    /// A stream opened or closed.
    ///
    /// @param api `produce`, `fetch`, `group` or `watch`
    /// @param change 1 or -1
    default void streams(String api, int change) {}
}

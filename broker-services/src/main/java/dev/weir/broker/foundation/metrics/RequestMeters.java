// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import java.util.UUID;

/// Records the metrics of client requests: produced and fetched data, errors and open streams.
/// Thread-safe; never blocks.
public interface RequestMeters {

    /// An instance that records nothing.
    RequestMeters NONE = new RequestMeters() {};

    /// Counts a produce request from a client.
    ///
    /// @param bytes the size of the request message
    default void produceReceived(long bytes) {}

    /// Counts records that were stored on this node and acknowledged.
    default void produced(long records) {}

    /// Counts records that this node forwarded and another node stored.
    default void produceForwarded(long records) {}

    /// Counts a request that had to wait for memory.
    default void budgetWait() {}

    /// Counts a response with batches that were read on this node.
    ///
    /// @param bytes the size of the batches
    default void fetched(long bytes) {}

    /// Counts corrupt batches that a `Consume` stream skipped at its client's request.
    default void skipped(long batches) {}

    /// Counts batches that this node relayed from another node to a consumer.
    ///
    /// @param bytes the size of the batches
    default void fetchForwarded(long bytes) {}

    /// Counts a request that failed.
    ///
    /// @param api `produce`, `fetch`, `group`, `metadata` or `admin`
    /// @param reason the name of the error reason
    default void rejected(String api, String reason) {}

    /// Counts a failed write or fetch for its topic. The caller may also count it as [#rejected].
    ///
    /// @param api `produce` or `fetch`
    default void topicFailed(UUID topicId, String api, String reason) {}

    /// Counts a request or response that exceeded a client quota.
    ///
    /// @param quota the key of a quota for users and client ids, such as `producer_byte_rate`
    /// @param delayMs the time by which it extends the throttling of its client
    default void throttled(String quota, long delayMs) {}

    /// Adjusts the number of open streams.
    ///
    /// @param api `produce`, `fetch`, `group`, `transaction` or `watch`
    /// @param change 1 or -1
    default void streams(String api, int change) {}
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// A member of a share group that passes each record it receives to a [DeliveryHandler]. The
/// members of such a group lock and acknowledge individual records, so there can be more workers
/// than partitions.
///
/// The worker renews the locks of its records for as long as their handlers run. If its node fails,
/// it reconnects, and keeps the locks that have not expired meanwhile. A record whose acceptance
/// was not confirmed can be delivered again, so handlers should be idempotent. The worker's threads
/// do not keep the JVM alive; wait for [#terminated].
///
/// Thread-safe.
public interface Worker extends AutoCloseable {

    /// Returns a future that completes when the worker has stopped: normally after [#close], or
    /// with a [ClientException] that a retry cannot correct, such as `ACL_DENIED`.
    CompletableFuture<Void> terminated();

    /// Stops receiving, and blocks until the records already received are processed and their
    /// acknowledgements have been answered. If the timeout expires or the thread is interrupted
    /// first, the handlers are interrupted and their records are released. Records whose handlers
    /// have not started are returned to the group without using a delivery attempt.
    ///
    /// Idempotent. When a handler calls this method, it returns without waiting.
    void close(Duration timeout);

    /// Like [#close(Duration)], with a timeout of 30 seconds.
    @Override
    void close();
}

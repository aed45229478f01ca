// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Processes the records that a [Worker] receives. Up to [WorkerConfig#concurrency] calls run at
/// once, on different threads.
@FunctionalInterface
public interface DeliveryHandler {

    /// Processes one record. Unless the handler has acknowledged the delivery itself, returning
    /// accepts it, and throwing releases it for a retry.
    void handle(Delivery delivery) throws Exception;
}

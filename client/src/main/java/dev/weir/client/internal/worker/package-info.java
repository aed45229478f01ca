// SPDX-License-Identifier: Apache-2.0

/// Runs the workers of share groups. [DefaultWorker] reconnects and shuts down, [WorkerStream]
/// implements the `Receive` protocol, and [DeliveryDispatcher] runs the application's handler.
@NullMarked
package dev.weir.client.internal.worker;

import org.jspecify.annotations.NullMarked;

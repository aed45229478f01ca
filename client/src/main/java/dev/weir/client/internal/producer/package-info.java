// SPDX-License-Identifier: Apache-2.0

/// Writes records. [DefaultProducer] adds them to batches on the application's thread. [SenderLoop]
/// runs the producer's state machine and sends the batches through [GrpcProducerTransport]. The
/// sending state is confined to the sender thread.
@NullMarked
package dev.weir.client.internal.producer;

import org.jspecify.annotations.NullMarked;

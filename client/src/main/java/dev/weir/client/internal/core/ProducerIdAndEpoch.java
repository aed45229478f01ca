// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

/// The producer ID and epoch that `InitProducer` assigned to an idempotent producer, which it
/// writes into each batch.
public record ProducerIdAndEpoch(long producerId, short producerEpoch) {}

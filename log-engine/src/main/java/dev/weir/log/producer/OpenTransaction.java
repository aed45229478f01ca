// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

/// A transaction that has batches in a partition's log, but no marker yet.
///
/// @param epoch the producer epoch of its latest batch
/// @param firstOffset the base offset of its first batch
public record OpenTransaction(long producerId, short epoch, long firstOffset) {}

// SPDX-License-Identifier: Apache-2.0
/// The per-partition state of idempotent producers, which detects duplicate batches and sequence
/// gaps (KIP-98). [ProducerStates] holds the state and returns a [SequenceCheck] for each batch.
///
/// The state is owned by the partition's writer. This package uses no I/O or threads and receives
/// the time as an argument. It must not depend on segments or disks.
@NullMarked
package dev.weir.log.producer;

import org.jspecify.annotations.NullMarked;

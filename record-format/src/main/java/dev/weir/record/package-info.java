// SPDX-License-Identifier: Apache-2.0

/// Reads, writes and validates record batches in Kafka's record batch v2 format. A batch has the
/// same bytes in the producer, the log, the replicas and the consumer.
///
/// [RecordBatchFormat] defines the layout and [RecordBatch] is a zero-copy view of one batch.
/// [RecordBatchBuilder] creates batches, [BatchValidator] checks them, [RecordReader] decodes their
/// records and [RecordBatchFilter] removes records for compaction.
///
/// Views share the caller's buffer. Builders and readers are not thread-safe. This package does not
/// depend on files, the network, protobuf or any other Weir module.
@NullMarked
package dev.weir.record;

import org.jspecify.annotations.NullMarked;

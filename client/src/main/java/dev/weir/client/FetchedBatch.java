// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.RecordBatch;

/// A record batch as fetched from a partition. Its CRC has been verified, but its records have not
/// been decoded.
///
/// @param fromOffset the first requested offset, inclusive; the caller must skip the batch's
///   records below it
/// @param batch the encoded batch; never a control batch. A batch without records stands for
///   offsets that have none: transaction markers, aborted records, or records that compaction
///   removed.
public record FetchedBatch(TopicPartition partition, long fromOffset, RecordBatch batch) {}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.nio.ByteBuffer;

/// Reads the committed record batches of one partition as they are stored, without decoding or
/// validating them. Batches of aborted transactions are left out or replaced by empty batches;
/// transaction markers are included. This reader is the counterpart of [OffsetPreservingWriter],
/// for tools that copy logs.
///
/// The topic is addressed by its ID, so reads fail with `UNKNOWN_TOPIC_ID` if the topic is deleted
/// and created again. Reads are not retried, because the log may have been truncated while its
/// leader changed. After a failure, check the [#bounds], and then call [#seek] again. About 2 MiB
/// plus one batch are buffered.
///
/// Not thread-safe.
public interface StoredBatchReader extends AutoCloseable {

    /// The range of readable offsets.
    interface Bounds {

        /// Returns the first retained offset, inclusive.
        long logStartOffset();

        /// Returns the end of the replicated records, exclusive.
        long highWatermark();

        /// Returns the end of the readable records, exclusive; below the high watermark while a
        /// transaction is open.
        long lastStableOffset();
    }

    /// The batches of one fetch response.
    interface Chunk {

        /// Returns at least one whole v2 batch, in offset order; read-only.
        ByteBuffer batches();

        /// Returns the end of the readable records when the batches were read, exclusive.
        long lastStableOffset();

        /// Returns the epoch of the leader that served them.
        int leaderEpoch();
    }

    /// Asks the leader for the partition's offsets. Retries until the request timeout.
    Bounds bounds();

    /// Starts reading from the current leader, at the batch that contains `offset` or, if
    /// compaction has removed that batch, at the next one.
    void seek(long offset);

    /// Blocks until the next batches arrive. Call it only while records below a known last stable
    /// offset remain to be read.
    ///
    /// @throws ClientException if the fetch fails, or nothing arrives within the request timeout
    /// @throws IllegalStateException if [#seek] has not been called
    Chunk next();

    /// Cancels the fetch stream, if there is one.
    @Override
    void close();
}

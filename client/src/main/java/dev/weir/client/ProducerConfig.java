// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.Compression;

import java.time.Duration;

/// The immutable configuration of a [Producer]. Start from [#DEFAULT] and change values with the
/// `with...` methods.
///
/// @param acks the acknowledgement that is required for a record to count as delivered
/// @param idempotent whether batches carry sequence numbers, so that retries cannot duplicate or
///   reorder records. Without it, a batch that may have been stored is not retried, and fails with
///   [ClientException.OutcomeUnknown]. Must be `false` with [Acks#NONE].
/// @param compression the compression codec for batches
/// @param linger how long a batch waits for more records before it is sent (Kafka's `linger.ms`)
/// @param batchBytes the uncompressed size, including the header, at which a batch is sent without
///   lingering; from 1024 to [#MAX_BATCH_BYTES], inclusive. A larger record gets its own batch.
/// @param bufferMemoryBytes the total memory for unacknowledged records (Kafka's `buffer.memory`);
///   at least [#MAX_BATCH_BYTES]
/// @param maxBlock how long `send` may block for buffer memory or topic metadata (Kafka's
///   `max.block.ms`)
/// @param deliveryTimeout the time limit from `send` to the acknowledgement, including all retries
///   (Kafka's `delivery.timeout.ms`); must be longer than `linger`
/// @param partitioner chooses the partition for records that do not specify one
public record ProducerConfig(
        Acks acks,
        boolean idempotent,
        Compression compression,
        Duration linger,
        int batchBytes,
        long bufferMemoryBytes,
        Duration maxBlock,
        Duration deliveryTimeout,
        Partitioner partitioner) {

    /// The upper bound of `batchBytes`. A single larger record is sent if the topic's
    /// `max.message.bytes`, the nodes' `grpc.max.message.bytes` and `bufferMemoryBytes` allow it.
    public static final int MAX_BATCH_BYTES = 1024 * 1024 - 4 * 1024;

    /// The defaults: [Acks#ALL], idempotent, no compression, 5 ms linger, 256 KiB batches, 32 MiB
    /// of buffer memory, 60 seconds `maxBlock`, a delivery timeout of 2 minutes, and
    /// [Partitioner#BY_KEY].
    ///
    /// At 100 MB/s, the buffer holds a third of a second of records, which is about the length of a
    /// leader change. The delivery timeout is long enough for transient failures to end.
    public static final ProducerConfig DEFAULT =
            new ProducerConfig(
                    Acks.ALL,
                    true,
                    Compression.NONE,
                    Duration.ofMillis(5),
                    256 * 1024,
                    32L * 1024 * 1024,
                    Duration.ofSeconds(60),
                    Duration.ofMinutes(2),
                    Partitioner.BY_KEY);

    /// Validates the configuration.
    ///
    /// @throws IllegalArgumentException if a value is out of range or conflicts with another
    public ProducerConfig {
        if (batchBytes < 1024 || batchBytes > MAX_BATCH_BYTES) {
            throw new IllegalArgumentException(
                    "batchBytes must be between 1024 and "
                            + MAX_BATCH_BYTES
                            + ", but is "
                            + batchBytes);
        }
        if (bufferMemoryBytes < MAX_BATCH_BYTES) {
            throw new IllegalArgumentException(
                    "bufferMemoryBytes must be at least "
                            + MAX_BATCH_BYTES
                            + ", but is "
                            + bufferMemoryBytes);
        }
        if (idempotent && acks == Acks.NONE) {
            throw new IllegalArgumentException("an idempotent producer cannot use acks=none");
        }
        if (linger.isNegative()
                || maxBlock.isNegative()
                || deliveryTimeout.compareTo(linger) <= 0) {
            throw new IllegalArgumentException(
                    "linger and maxBlock must not be negative, and deliveryTimeout must be longer"
                            + " than linger");
        }
    }

    /// Returns a copy with the given `acks`. Also resets `idempotent`: to `false` for [Acks#NONE],
    /// otherwise to `true`.
    public ProducerConfig withAcks(Acks newAcks) {
        return new ProducerConfig(
                newAcks,
                newAcks != Acks.NONE,
                compression,
                linger,
                batchBytes,
                bufferMemoryBytes,
                maxBlock,
                deliveryTimeout,
                partitioner);
    }

    /// Returns a copy with idempotence enabled or disabled. Call this after [#withAcks], which
    /// resets it.
    public ProducerConfig withIdempotent(boolean newIdempotent) {
        return new ProducerConfig(
                acks,
                newIdempotent,
                compression,
                linger,
                batchBytes,
                bufferMemoryBytes,
                maxBlock,
                deliveryTimeout,
                partitioner);
    }

    /// Returns a copy with the given compression codec.
    public ProducerConfig withCompression(Compression newCompression) {
        return new ProducerConfig(
                acks,
                idempotent,
                newCompression,
                linger,
                batchBytes,
                bufferMemoryBytes,
                maxBlock,
                deliveryTimeout,
                partitioner);
    }

    /// Returns a copy with the given linger time.
    public ProducerConfig withLinger(Duration newLinger) {
        return new ProducerConfig(
                acks,
                idempotent,
                compression,
                newLinger,
                batchBytes,
                bufferMemoryBytes,
                maxBlock,
                deliveryTimeout,
                partitioner);
    }

    /// Returns a copy with the given batch size, in bytes.
    public ProducerConfig withBatchBytes(int newBatchBytes) {
        return new ProducerConfig(
                acks,
                idempotent,
                compression,
                linger,
                newBatchBytes,
                bufferMemoryBytes,
                maxBlock,
                deliveryTimeout,
                partitioner);
    }

    /// Returns a copy with the given buffer memory limit, in bytes.
    public ProducerConfig withBufferMemoryBytes(long newBufferMemoryBytes) {
        return new ProducerConfig(
                acks,
                idempotent,
                compression,
                linger,
                batchBytes,
                newBufferMemoryBytes,
                maxBlock,
                deliveryTimeout,
                partitioner);
    }

    /// Returns a copy with the given limit on how long `send` blocks.
    public ProducerConfig withMaxBlock(Duration newMaxBlock) {
        return new ProducerConfig(
                acks,
                idempotent,
                compression,
                linger,
                batchBytes,
                bufferMemoryBytes,
                newMaxBlock,
                deliveryTimeout,
                partitioner);
    }

    /// Returns a copy with the given delivery timeout.
    public ProducerConfig withDeliveryTimeout(Duration newDeliveryTimeout) {
        return new ProducerConfig(
                acks,
                idempotent,
                compression,
                linger,
                batchBytes,
                bufferMemoryBytes,
                maxBlock,
                newDeliveryTimeout,
                partitioner);
    }

    /// Returns a copy with the given partitioner.
    public ProducerConfig withPartitioner(Partitioner newPartitioner) {
        return new ProducerConfig(
                acks,
                idempotent,
                compression,
                linger,
                batchBytes,
                bufferMemoryBytes,
                maxBlock,
                deliveryTimeout,
                newPartitioner);
    }
}

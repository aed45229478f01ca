// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.replica.shell.PartitionContext;

import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.internals.ByteUtils;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/// Shrinks a Kafka Produce request that is too large to buffer, by dropping record batches as it is
/// received. The client then gets an error for each dropped batch instead of a closed connection.
/// Batches are kept in order while they fit; the others are replaced by null.
///
/// Kafka's generated classes need the whole request, so this class parses the structure itself
/// (Produce versions 3 to 12; KIP-482 for the compact encoding).
///
/// Not thread-safe.
final class OversizedProduceTrimmer {

    /// The largest request that is read at all: the default of Kafka's `socket.request.max.bytes`.
    static final int MAX_REQUEST_BYTES = 100 << 20;

    /// The part of the capacity that is reserved for the fields after the last kept batch.
    private static final int STRUCTURE_BYTES = 512 << 10;

    /// The most that can precede the first batch: a client id, a transactional id and a topic.
    private static final int HEADER_BYTES = 128 << 10;

    private static final int MAX_SKIPPED = 10_000;
    private static final int MAX_TAGS = 100;
    private static final int COMPACT_VERSION = 9;

    /// The next element of the request.
    private enum Element {
        HEADER,
        TOPIC,
        PARTITION,
        PARTITION_TAGS,
        TOPIC_TAGS,
        REST
    }

    /// It is ordered, so that hash maps stay fast if clients choose keys with equal hash codes.
    private record Partition(String topic, int index) implements Comparable<Partition> {
        @Override
        public int compareTo(Partition other) {
            return index == other.index
                    ? topic.compareTo(other.topic)
                    : Integer.compare(index, other.index);
        }
    }

    private final int maxBatchBytes;

    /// The size of each skipped batch.
    private final Map<Partition, Integer> skipped = new HashMap<>();

    private Element next = Element.HEADER;
    private boolean isCompact;
    private int remainingTopics;
    private int remainingPartitions;
    private String topic = "";

    /// The index of the next element; beyond the received bytes while a kept batch arrives.
    private int position;

    private int skipBytes;

    /// Creates a trimmer for a request that is received into an array of `capacityBytes`.
    OversizedProduceTrimmer(int capacityBytes) {
        this.maxBatchBytes = capacityBytes - STRUCTURE_BYTES;
    }

    /// Removes skipped batches from the bytes received so far.
    ///
    /// @param count the number of bytes in the array: the previous result plus the new ones
    /// @return the number of bytes that remain
    /// @throws IllegalArgumentException if the request is malformed
    int trim(byte[] bytes, int count) {
        int size = count;
        while (next != Element.REST && position < size) {
            if (skipBytes > 0) {
                int removed = Math.min(skipBytes, size - position);
                System.arraycopy(
                        bytes, position + removed, bytes, position, size - position - removed);
                skipBytes -= removed;
                size -= removed;
            } else {
                try {
                    read(ByteBuffer.wrap(bytes, position, size - position));
                } catch (BufferUnderflowException incomplete) {
                    break;
                }
            }
        }
        return size;
    }

    /// Reads one element. If it is incomplete, the call can safely be repeated later.
    private void read(ByteBuffer in) {
        switch (next) {
            case HEADER -> {
                in.getShort();
                isCompact = in.getShort() >= COMPACT_VERSION;
                in.getInt();
                skip(in, in.getShort()); // client_id
                skipTags(in);
                skip(in, isCompact ? compactLength(in) : in.getShort()); // transactional_id
                skip(in, Short.BYTES + Integer.BYTES); // acks, timeout_ms
                remainingTopics = length(in);
                nextTopic(in);
            }
            case TOPIC -> {
                int nameBytes = isCompact ? compactLength(in) : in.getShort();
                int nameOffset = in.position();
                skip(in, nameBytes);
                remainingPartitions = length(in);
                topic = UTF_8.decode(in.slice(nameOffset, Math.max(0, nameBytes))).toString();
                nextPartition(in);
            }
            case PARTITION -> readPartition(in);
            case PARTITION_TAGS -> {
                skipTags(in);
                nextPartition(in);
            }
            case TOPIC_TAGS -> {
                skipTags(in);
                nextTopic(in);
            }
            case REST -> throw new IllegalStateException("the request has no more elements");
        }
    }

    private void readPartition(ByteBuffer in) {
        int partition = in.getInt();
        int lengthOffset = in.position();
        int sizeBytes = Math.max(0, length(in));
        next = Element.PARTITION_TAGS;
        if ((long) in.position() + sizeBytes <= maxBatchBytes || sizeBytes == 0) {
            position = in.position() + sizeBytes;
            return;
        }
        if (sizeBytes > MAX_REQUEST_BYTES || skipped.size() >= MAX_SKIPPED) {
            throw new IllegalArgumentException(
                    "cannot skip a batch of "
                            + sizeBytes
                            + " bytes after "
                            + skipped.size()
                            + " others");
        }
        skipped.put(new Partition(topic, partition), sizeBytes);
        if (isCompact) {
            in.put(lengthOffset, (byte) 0);
            position = lengthOffset + 1;
        } else {
            in.putInt(lengthOffset, -1);
            position = in.position();
        }
        skipBytes = in.position() - position + sizeBytes;
    }

    private void nextTopic(ByteBuffer in) {
        next = remainingTopics-- > 0 ? Element.TOPIC : Element.REST;
        position = in.position();
    }

    private void nextPartition(ByteBuffer in) {
        next = remainingPartitions-- > 0 ? Element.PARTITION : Element.TOPIC_TAGS;
        position = in.position();
    }

    private int length(ByteBuffer in) {
        return isCompact ? compactLength(in) : in.getInt();
    }

    private static int compactLength(ByteBuffer in) {
        return ByteUtils.readUnsignedVarint(in) - 1;
    }

    private void skipTags(ByteBuffer in) {
        int tags = isCompact ? ByteUtils.readUnsignedVarint(in) : 0;
        if (tags > MAX_TAGS) {
            throw new IllegalArgumentException(
                    "an element of the request has "
                            + tags
                            + " tagged fields; the limit is "
                            + MAX_TAGS);
        }
        for (int i = 0; i < tags; i++) {
            ByteUtils.readUnsignedVarint(in);
            skip(in, ByteUtils.readUnsignedVarint(in));
        }
    }

    /// Skips a value of `bytes` bytes. A negative length denotes null.
    private static void skip(ByteBuffer in, int bytes) {
        if (bytes > in.remaining()) {
            throw new BufferUnderflowException();
        }
        in.position(in.position() + Math.max(0, bytes));
    }

    /// Replaces the error for each null batch by the real reason. A batch that could never be
    /// stored gets `MESSAGE_TOO_LARGE`; one that only did not fit gets a retriable error.
    void setErrors(ProduceResponseData response) {
        for (var topicResponse : response.responses()) {
            for (var result : topicResponse.partitionResponses()) {
                var sizeBytes = skipped.get(new Partition(topicResponse.name(), result.index()));
                if (sizeBytes != null && result.errorCode() == Errors.INVALID_RECORD.code()) {
                    setErrors(result, sizeBytes);
                }
            }
        }
    }

    private void setErrors(PartitionProduceResponse result, int sizeBytes) {
        if (sizeBytes > PartitionContext.MAX_BATCH_BYTES) {
            result.setErrorCode(Errors.MESSAGE_TOO_LARGE.code())
                    .setErrorMessage(
                            "the batch has %d bytes, but no topic accepts more than %d; send smaller records"
                                    .formatted(sizeBytes, PartitionContext.MAX_BATCH_BYTES));
        } else if (sizeBytes > maxBatchBytes - HEADER_BYTES) {
            result.setErrorCode(Errors.MESSAGE_TOO_LARGE.code())
                    .setErrorMessage(
                            "the batch has %d bytes, but the node has memory for only %d; send smaller records, or increase WEIR_HEAP"
                                    .formatted(sizeBytes, maxBatchBytes - HEADER_BYTES));
        } else {
            result.setErrorCode(Errors.REQUEST_TIMED_OUT.code())
                    .setErrorMessage(
                            "the batch was not stored because the batches of its request exceed %d bytes; send it again"
                                    .formatted(maxBatchBytes));
        }
    }
}

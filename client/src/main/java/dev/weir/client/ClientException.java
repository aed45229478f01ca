// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// What can keep a call, a record or a read from succeeding. Every case says whether trying again
/// can help.
public abstract sealed class ClientException extends RuntimeException {

    private ClientException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    private ClientException(String message) {
        super(message);
    }

    /// A word for scripts: the server's reason where there is one, else one of this client's own.
    public abstract String reason();

    /// The server refused, and said why (docs/errors.md).
    public static final class Rejected extends ClientException {

        private final Status.Code code;
        private final String reason;
        private final Map<String, String> metadata;
        private final Optional<Duration> retryDelay;

        /// A refusal as it came over the wire.
        ///
        /// @param reason `ErrorInfo.reason`, or the code's name if there is none
        /// @param metadata `ErrorInfo.metadata`
        /// @param retryDelay `RetryInfo.retry_delay`
        public Rejected(
                Status.Code code,
                String reason,
                String message,
                Map<String, String> metadata,
                Optional<Duration> retryDelay) {
            super(message);
            this.code = code;
            this.reason = reason;
            this.metadata = Map.copyOf(metadata);
            this.retryDelay = retryDelay;
        }

        public Status.Code code() {
            return code;
        }

        @Override
        public String reason() {
            return reason;
        }

        /// Numbers and names that belong to the reason, by the keys that docs/errors.md lists.
        public Map<String, String> metadata() {
            return metadata;
        }

        /// How long the server asks to wait before another attempt; empty: another attempt will not
        /// help by itself.
        public Optional<Duration> retryDelay() {
            return retryDelay;
        }
    }

    /// No node answered in time.
    public static final class Unreachable extends ClientException {

        public Unreachable(String message, @Nullable Throwable cause) {
            super(message, cause);
        }

        @Override
        public String reason() {
            return "UNREACHABLE";
        }
    }

    /// This program cannot talk to any cluster: a class that the client needs is missing, or is
    /// there in a version that does not fit. The cause names it.
    public static final class IncompatibleClasspath extends ClientException {

        public IncompatibleClasspath(LinkageError cause) {
            super(
                    "the class path does not fit this client: "
                            + cause
                            + "; compare the versions of io.netty and io.grpc with those that the"
                            + " client names",
                    cause);
        }

        @Override
        public String reason() {
            return "CLIENT_UNUSABLE";
        }
    }

    /// A record was not acknowledged within the delivery timeout.
    public static final class DeliveryTimeout extends ClientException {

        private final boolean isOutcomeUnknown;

        /// A record out of time.
        ///
        /// @param cause why the last attempt failed; `null` if there was none
        public DeliveryTimeout(
                String message, boolean isOutcomeUnknown, @Nullable Throwable cause) {
            super(message, cause);
            this.isOutcomeUnknown = isOutcomeUnknown;
        }

        /// `true`: it was sent, and may be stored. `false`: it was never sent.
        public boolean isOutcomeUnknown() {
            return isOutcomeUnknown;
        }

        @Override
        public String reason() {
            return "DELIVERY_TIMEOUT";
        }
    }

    /// The record may be stored or not: an attempt went unanswered, and a later one was refused, or
    /// could have stored it twice because the node forgot the producer.
    public static final class OutcomeUnknown extends ClientException {

        public OutcomeUnknown(String message, Throwable cause) {
            super(message, cause);
        }

        @Override
        public String reason() {
            return "OUTCOME_UNKNOWN";
        }
    }

    /// The producer's memory stayed full for longer than its `maxBlock`. The record was not taken.
    public static final class BufferExhausted extends ClientException {

        public BufferExhausted(String message) {
            super(message);
        }

        /// @param cause what the last attempt to send failed with; `null` if none did
        public BufferExhausted(String message, @Nullable Throwable cause) {
            super(message, cause);
        }

        @Override
        public String reason() {
            return "MEMORY_EXHAUSTED";
        }
    }

    /// The record fits no batch. It was not taken.
    public static final class RecordTooLarge extends ClientException {

        private final long sizeBytes;
        private final int limitBytes;

        /// A record above the limit.
        ///
        /// @param sizeBytes size of a batch with this record alone
        /// @param limitBytes largest batch, inclusive
        /// @param remedy what allows a larger record, such as the setting to increase
        public RecordTooLarge(long sizeBytes, int limitBytes, String remedy) {
            super(
                    "a batch with this record alone has "
                            + sizeBytes
                            + " bytes; the limit is "
                            + limitBytes
                            + ": "
                            + remedy);
            this.sizeBytes = sizeBytes;
            this.limitBytes = limitBytes;
        }

        public long sizeBytes() {
            return sizeBytes;
        }

        public int limitBytes() {
            return limitBytes;
        }

        @Override
        public String reason() {
            return "RECORD_TOO_LARGE";
        }
    }

    /// A stored batch cannot be read: its bytes are damaged, or unfold to more than the reader
    /// takes. Reading stands before it, and tries it again with every poll, unless the program
    /// chose to go past it: [ReaderConfig#withSkipCorrupt].
    public static final class CorruptBatch extends ClientException {

        private final TopicPartition partition;
        private final long offset;
        private final OptionalLong nextOffset;
        private final String detail;

        /// A batch that stops a reader.
        ///
        /// @param offset first offset of the batch
        /// @param nextOffset first offset after it; empty if that cannot be told
        /// @param detail what is wrong with it
        public CorruptBatch(
                TopicPartition partition,
                long offset,
                OptionalLong nextOffset,
                String detail,
                @Nullable Throwable cause) {
            super(describe(partition, offset, nextOffset, detail), cause);
            this.partition = partition;
            this.offset = offset;
            this.nextOffset = nextOffset;
            this.detail = detail;
        }

        private static String describe(
                TopicPartition partition, long offset, OptionalLong nextOffset, String detail) {
            var text = partition + ": the batch at offset " + offset + " is damaged: " + detail;
            return nextOffset.isEmpty()
                    ? text
                    : text
                            + "; to go on at "
                            + nextOffset.getAsLong()
                            + " without its records, set skipCorrupt, or seek; for a group: weir"
                            + " group reset-offsets GROUP --topic "
                            + partition.topic()
                            + ":"
                            + partition.partition()
                            + " --to-offset "
                            + nextOffset.getAsLong();
        }

        public TopicPartition partition() {
            return partition;
        }

        /// First offset of the batch.
        public long offset() {
            return offset;
        }

        /// Where the records after the batch begin; empty if that cannot be told.
        public OptionalLong nextOffset() {
            return nextOffset;
        }

        /// What is wrong with it.
        public String detail() {
            return detail;
        }

        @Override
        public String reason() {
            return "STORED_BATCH_CORRUPT";
        }
    }

    /// A consumer has no place to begin: the group never committed in these partitions, and the
    /// configuration names no start. Seek, and poll on.
    public static final class NoOffsetForPartition extends ClientException {

        private final Set<TopicPartition> partitions;

        public NoOffsetForPartition(Set<TopicPartition> partitions) {
            super("nothing is committed, and no start is configured, for " + partitions);
            this.partitions = Set.copyOf(partitions);
        }

        public Set<TopicPartition> partitions() {
            return partitions;
        }

        @Override
        public String reason() {
            return "NO_START";
        }
    }

    /// The producer, consumer, reader or client was closed.
    public static final class Closed extends ClientException {

        public Closed(String message) {
            super(message);
        }

        @Override
        public String reason() {
            return "CLOSED";
        }
    }
}

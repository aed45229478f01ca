// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// The base class of the errors that the client reports for requests, sends and polls. The nested
/// subclasses identify the kind of failure, and [#reason] gives a machine-readable code.
public abstract sealed class ClientException extends RuntimeException {

    private ClientException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    private ClientException(String message) {
        super(message);
    }

    /// Returns a machine-readable error code: the server's reason if there is one (see
    /// `docs/reference/errors.md`), and otherwise a code defined by the client.
    public abstract String reason();

    /// The server rejected the request. `docs/reference/errors.md` lists each [#reason] and whether
    /// a retry can succeed.
    public static final class Rejected extends ClientException {

        private static final String DOMAIN = "weir";

        private final Status.Code code;
        private final String reason;
        private final Map<String, String> metadata;
        private final Optional<Duration> retryDelay;

        /// Creates the exception from a gRPC error.
        ///
        /// @param reason `ErrorInfo.reason`, or the name of the status code if there is none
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

        /// Creates the exception from an error status, such as one that a response contains.
        public static Rejected of(com.google.rpc.Status status) {
            var code = Status.fromCodeValue(status.getCode()).getCode();
            var reason = code.name();
            Map<String, String> metadata = Map.of();
            Optional<Duration> retryDelay = Optional.empty();
            try {
                for (var detail : status.getDetailsList()) {
                    if (detail.is(ErrorInfo.class)) {
                        var info = detail.unpack(ErrorInfo.class);
                        if (info.getDomain().equals(DOMAIN)) {
                            reason = info.getReason();
                            metadata = info.getMetadataMap();
                        }
                    } else if (detail.is(RetryInfo.class)) {
                        var delay = detail.unpack(RetryInfo.class).getRetryDelay();
                        retryDelay =
                                Optional.of(
                                        Duration.ofSeconds(delay.getSeconds(), delay.getNanos()));
                    }
                }
            } catch (InvalidProtocolBufferException e) {
                // Ignore an unreadable detail. The code and message are sufficient.
                metadata = Map.of();
            }
            return new Rejected(code, reason, status.getMessage(), metadata, retryDelay);
        }

        /// Returns the gRPC status code.
        public Status.Code code() {
            return code;
        }

        @Override
        public String reason() {
            return reason;
        }

        /// Returns the details of the error, under the keys that `docs/reference/errors.md` lists
        /// for its reason. The map is unmodifiable.
        public Map<String, String> metadata() {
            return metadata;
        }

        /// Returns how long the server asks the client to wait before retrying, or empty if it did
        /// not suggest a retry.
        public Optional<Duration> retryDelay() {
            return retryDelay;
        }
    }

    /// No node responded in time, the connection failed, or the waiting thread was interrupted. A
    /// request that was sent may still have taken effect. A retry can succeed. The reason is
    /// `UNREACHABLE`.
    public static final class Unreachable extends ClientException {

        public Unreachable(String message, @Nullable Throwable cause) {
            super(message, cause);
        }

        @Override
        public String reason() {
            return ErrorReasons.UNREACHABLE;
        }
    }

    /// No node is reachable, and the connection to one of them failed because of its TLS settings
    /// or the client's. The message names the cause and the remedy. The client does not retry, but
    /// later calls connect again with the current certificates. The reason is `HANDSHAKE_FAILED`.
    public static final class HandshakeFailed extends ClientException {
        /// The cause of a failed handshake.
        public enum Kind {
            /// The client uses plaintext, but the node accepts only TLS.
            TLS_REQUIRED,
            /// The client uses TLS, but the node accepts only plaintext.
            TLS_NOT_ENABLED,
            /// No trusted authority has signed the node's certificate.
            SERVER_CERTIFICATE_UNTRUSTED,
            /// The node's certificate has expired or is not valid yet.
            SERVER_CERTIFICATE_EXPIRED,
            /// The node's certificate does not list the host to which the client connected.
            WRONG_HOST_NAME,
            /// The client's certificate is missing, expired or from an untrusted authority.
            CLIENT_CERTIFICATE_REJECTED,
            /// Any other cause, such as the lack of a common protocol version.
            OTHER
        }

        private final Kind kind;
        private final String address;

        public HandshakeFailed(
                Kind kind, String address, String message, @Nullable Throwable cause) {
            super(message, cause);
            this.kind = kind;
            this.address = address;
        }

        public Kind kind() {
            return kind;
        }

        /// Returns the `HOST:PORT` of the node.
        public String address() {
            return address;
        }

        @Override
        public String reason() {
            return ErrorReasons.HANDSHAKE_FAILED;
        }
    }

    /// A class that the client needs is missing or has an incompatible version. The cause
    /// identifies it. Retrying cannot help. The reason is `CLIENT_UNUSABLE`.
    public static final class IncompatibleClasspath extends ClientException {

        public IncompatibleClasspath(Throwable cause) {
            super(
                    "the class path is incompatible with the Weir client: "
                            + cause
                            + (cause.getCause() == null ? "" : " (" + cause.getCause() + ")")
                            + "; check with 'mvn dependency:tree' that no dependency of the client"
                            + " is excluded, and that no BOM sets an older io.netty, io.grpc or"
                            + " com.google.protobuf",
                    cause);
        }

        @Override
        public String reason() {
            return ErrorReasons.CLIENT_UNUSABLE;
        }
    }

    /// A record was not acknowledged within the delivery timeout. Sending it again can create a
    /// duplicate if [#isOutcomeUnknown] is true. The reason is `DELIVERY_TIMEOUT`.
    public static final class DeliveryTimeout extends ClientException {

        private final boolean isOutcomeUnknown;

        /// Creates the exception.
        ///
        /// @param cause the failure of the last attempt, or `null` if there was none
        public DeliveryTimeout(
                String message, boolean isOutcomeUnknown, @Nullable Throwable cause) {
            super(message, cause);
            this.isOutcomeUnknown = isOutcomeUnknown;
        }

        /// Returns `true` if the record was sent and may have been stored, or `false` if it was
        /// never sent.
        public boolean isOutcomeUnknown() {
            return isOutcomeUnknown;
        }

        @Override
        public String reason() {
            return ErrorReasons.DELIVERY_TIMEOUT;
        }
    }

    /// A request may or may not have taken effect, and the client cannot repeat it safely. The
    /// reason is `OUTCOME_UNKNOWN`.
    ///
    /// - From a [Producer], sending the record again can create a duplicate. An attempt got no
    ///   response, and the producer is not idempotent, or a later attempt was rejected.
    /// - From [Transactions#run], the transaction may or may not have committed.
    /// - From [Admin], check the current state before repeating the change.
    public static final class OutcomeUnknown extends ClientException {

        public OutcomeUnknown(String message, Throwable cause) {
            super(message, cause);
        }

        @Override
        public String reason() {
            return ErrorReasons.OUTCOME_UNKNOWN;
        }
    }

    /// The producer's buffer stayed full for longer than `maxBlock`. The record was not accepted
    /// and can safely be sent again. The reason is `MEMORY_EXHAUSTED`.
    public static final class BufferExhausted extends ClientException {

        public BufferExhausted(String message) {
            super(message);
        }

        /// Creates the exception.
        ///
        /// @param cause the failure of the producer's last send attempt, or `null` if there was
        ///   none
        public BufferExhausted(String message, @Nullable Throwable cause) {
            super(message, cause);
        }

        @Override
        public String reason() {
            return ErrorReasons.MEMORY_EXHAUSTED;
        }
    }

    /// A record is too large for a batch, even on its own. It was not accepted, and retrying cannot
    /// help. The reason is `RECORD_TOO_LARGE`.
    public static final class RecordTooLarge extends ClientException {

        private final long sizeBytes;
        private final int limitBytes;

        /// Creates the exception.
        ///
        /// @param sizeBytes the size of a batch that contains only this record
        /// @param limitBytes the maximum batch size, inclusive
        /// @param remedy how to allow a larger record, such as the setting to increase
        public RecordTooLarge(long sizeBytes, int limitBytes, String remedy) {
            super(
                    "the record is too large: its batch would have "
                            + sizeBytes
                            + " bytes; the limit is "
                            + limitBytes
                            + ": "
                            + remedy);
            this.sizeBytes = sizeBytes;
            this.limitBytes = limitBytes;
        }

        /// Returns the size of a batch that contains only this record, in bytes.
        public long sizeBytes() {
            return sizeBytes;
        }

        /// Returns the maximum batch size in bytes, inclusive.
        public int limitBytes() {
            return limitBytes;
        }

        @Override
        public String reason() {
            return ErrorReasons.RECORD_TOO_LARGE;
        }
    }

    /// A stored batch cannot be read, because it is corrupt or decompresses to more than the
    /// reader's limit. The position stays before the batch, and every poll retries it. To continue,
    /// seek to [#nextOffset] or enable [ReaderConfig#withSkipCorrupt]. The reason is
    /// `STORED_BATCH_CORRUPT`.
    public static final class CorruptBatch extends ClientException {

        private final TopicPartition partition;
        private final long offset;
        private final OptionalLong nextOffset;
        private final String detail;

        /// Creates the exception.
        ///
        /// @param offset the first offset of the batch
        /// @param nextOffset the first offset after the batch, or empty if it is unknown
        /// @param detail a description of the corruption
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
            var text = partition + ": the batch at offset " + offset + " is corrupt: " + detail;
            return nextOffset.isEmpty()
                    ? text
                    : text
                            + "; to skip its records and resume at offset "
                            + nextOffset.getAsLong()
                            + ", set skipCorrupt or seek; for a group, run: weir group"
                            + " reset-offsets GROUP --topic "
                            + partition.topic()
                            + ":"
                            + partition.partition()
                            + " --to-offset "
                            + nextOffset.getAsLong();
        }

        /// Returns the partition that contains the batch.
        public TopicPartition partition() {
            return partition;
        }

        /// Returns the first offset of the batch.
        public long offset() {
            return offset;
        }

        /// Returns the first offset after the batch, or empty if it is unknown.
        public OptionalLong nextOffset() {
            return nextOffset;
        }

        /// Returns a description of the corruption.
        public String detail() {
            return detail;
        }

        @Override
        public String reason() {
            return ErrorReasons.STORED_BATCH_CORRUPT;
        }
    }

    /// A consumer has no starting position, because its group has no committed offset for some
    /// partitions and [ConsumerConfig#startPosition] is not set. Call [Consumer#seek] for each of
    /// them and poll again. The reason is `NO_START`.
    public static final class NoOffsetForPartition extends ClientException {

        private final Set<TopicPartition> partitions;

        public NoOffsetForPartition(Set<TopicPartition> partitions) {
            super(
                    "no committed offset for "
                            + partitions
                            + " and no autoOffsetReset is configured; set it, or call seek");
            this.partitions = Set.copyOf(partitions);
        }

        /// Returns the partitions that have no position, as an unmodifiable set.
        public Set<TopicPartition> partitions() {
            return partitions;
        }

        @Override
        public String reason() {
            return ErrorReasons.NO_START;
        }
    }

    /// A producer was closed although some of its records had not been delivered; see
    /// [Producer#close()]. The cause is the error of one of them, which tells whether it may have
    /// been stored. The reason is `UNDELIVERED_RECORDS`.
    public static final class UndeliveredRecords extends ClientException {

        public UndeliveredRecords(String message, @Nullable Throwable cause) {
            super(message, cause);
        }

        @Override
        public String reason() {
            return ErrorReasons.UNDELIVERED_RECORDS;
        }
    }

    /// The producer, consumer, reader or client has been closed. The reason is `CLOSED`.
    public static final class Closed extends ClientException {

        public Closed(String message) {
            super(message);
        }

        @Override
        public String reason() {
            return ErrorReasons.CLOSED;
        }
    }
}

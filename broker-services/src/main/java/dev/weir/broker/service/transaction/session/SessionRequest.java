// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.request.ParsedRequestLimits;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.group.model.OffsetToSet;
import dev.weir.broker.service.produce.encoding.KeyAndValue;
import dev.weir.broker.service.produce.encoding.RecordSchemas;
import dev.weir.broker.service.transaction.model.TransactionErrors;
import dev.weir.record.Compression;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// A request that a client sends to its [TransactionSession], for example to write records or to
/// commit.
public sealed interface SessionRequest {

    /// Returns the bytes that count towards the client's produce quota.
    default long sizeBytes() {
        return 0;
    }

    /// Estimates the heap that the request takes until it has been carried out. Small requests
    /// return 0, and are limited by their number.
    default long memoryBytes() {
        return 0;
    }

    /// Estimates the heap of a write or offset without its records and metadata. The topic's name
    /// has not been validated yet.
    private static long partBytes(RequestedTopic topic) {
        long nameBytes = topic instanceof RequestedTopic.ByName(var name) ? 2L * name.length() : 0;
        return 4L * ParsedRequestLimits.PART_BYTES + nameBytes;
    }

    /// Obtains the identity of the first transaction, and fences earlier instances.
    ///
    /// @param timeoutMs 0 for the default
    /// @param previous the latest identity of this instance, if it has had one
    record Start(String transactionalId, int timeoutMs, Optional<ProducerIdentity> previous)
            implements SessionRequest {

        /// @throws ApiException `INVALID_REQUEST` if the id is empty or too long
        public Start {
            TransactionErrors.requireId(transactionalId);
        }
    }

    /// Starts again between two transactions, in case the id has expired. The caller must be the
    /// only user of the id.
    record Restart() implements SessionRequest {}

    /// Writes records in the current transaction.
    ///
    /// @param partition if empty, records are partitioned by key, and all records of the
    ///   transaction without a key go to one partition of the topic
    /// @param schemas selects the parts of the records that are JSON and must be encoded first
    record Write(
            RequestedTopic topic,
            OptionalInt partition,
            Compression compression,
            List<OutputRecord> records,
            RecordSchemas schemas)
            implements SessionRequest {

        @Override
        public long sizeBytes() {
            return records.stream().mapToLong(OutputRecord::sizeBytes).sum();
        }

        @Override
        public long memoryBytes() {
            return partBytes(topic)
                    + schemas.memoryBytes()
                    + records.stream().mapToLong(OutputRecord::memoryBytes).sum();
        }

        /// Returns a copy that has the encoded keys and values, and selects no schemas.
        Write withEncoded(List<KeyAndValue> encoded) {
            var result = new ArrayList<OutputRecord>(records.size());
            for (var record : records) {
                var parts = encoded.get(result.size());
                var headers =
                        record.headers().stream()
                                .filter(header -> !schemas.supersedesHeader(header.key()))
                                .toList();
                result.add(
                        new OutputRecord(
                                record.timestampMs(), parts.key(), parts.value(), headers));
            }
            return new Write(topic, partition, compression, result, RecordSchemas.NONE);
        }
    }

    /// Commits a group's offsets if the current transaction commits.
    ///
    /// @param memberId empty if ownership of the partitions is not to be checked
    /// @param appliedFilter the filter with which the records were selected; empty for none
    record Offsets(
            String group,
            String memberId,
            long memberEpoch,
            String appliedFilter,
            List<OffsetToSet> offsets)
            implements SessionRequest {

        @Override
        public long memoryBytes() {
            long bytes =
                    ParsedRequestLimits.PART_BYTES
                            + 2L * (group.length() + memberId.length() + appliedFilter.length());
            for (var each : offsets) {
                bytes +=
                        partBytes(each.partition().topic())
                                + 2L * each.offset().metadata().length();
            }
            return bytes;
        }
    }

    /// Stands for a write or offset commit that was refused, so the current transaction cannot
    /// commit.
    record Refused(ApiError error) implements SessionRequest {}

    /// Commits the current transaction once all of it is stored, or aborts it if a part has failed.
    record Commit() implements SessionRequest {}

    /// Aborts the current transaction.
    record Abort() implements SessionRequest {}

    /// Asks for the outcome of a commit that was sent to an earlier session. Valid only before
    /// [Start].
    record RepeatCommit(String transactionalId, ProducerIdentity producer)
            implements SessionRequest {

        /// @throws ApiException `INVALID_REQUEST` if the id is empty or too long
        public RepeatCommit {
            TransactionErrors.requireId(transactionalId);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.resend;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.fetch.wire.RemoteDecodingReader;
import dev.weir.broker.service.resend.wire.CleanupPolicyLookup;
import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.record.Record;
import dev.weir.record.RecordFormatException;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Sends the records of a partition that match a filter to another topic. Records of aborted
/// transactions are left out, and an open transaction is waited for. Thread-safe.
///
/// The work is done in steps of bounded time and memory. A step returns after all its records are
/// acknowledged or have failed, so its counts are exact, and a caller stops by not starting the
/// next one.
///
/// A failed write is noticed only at the end of its step, so records that follow it may already be
/// in the target.
///
/// Keys, values and headers are copied unchanged. Timestamps are new, so that the target's
/// retention does not delete the copies at once. A key selects the target partition as it does for
/// any producer. Records without a key go to the source partition's number modulo the target's
/// partition count. Records that share both partitions keep their order.
public final class RecordResender implements AutoCloseable {

    private static final int MAX_STEP_RECORDS = 5_000;
    private static final long MAX_STEP_BYTES = 2 << 20;

    /// A step that has made progress stops reading after this time.
    private static final long STEP_MS = 1_000;

    /// The timeout for reading the first record of a step, and for each acknowledgement.
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    /// A step waits for its acknowledgements after this many bytes, and after each doubling.
    private static final long FIRST_CHECKPOINT_BYTES = 16 << 10;

    /// A step ends at a checkpoint after this time, so that a quota does not make its sends expire.
    private static final long SLOW_STEP_MS = 3_000;

    private static final Duration POLL = Duration.ofMillis(100);

    private final WeirClient client;

    /// Created on first use and shared by all steps, so that they take only one producer id.
    private @Nullable Producer producer;

    /// The range of a partition to scan, and where to send the matching records.
    ///
    /// @param fromOffset inclusive
    /// @param endOffset exclusive; at most the partition's high watermark
    /// @param target the topic to send to; null only counts the matches
    public record Request(
            TopicPartition source,
            long fromOffset,
            long endOffset,
            TimeRange times,
            RecordMatcher filter,
            @Nullable String target) {}

    /// Creates a resender. [#close] does not close `client`.
    public RecordResender(WeirClient client) {
        this.client = client;
    }

    /// Processes the beginning of the requested range, and blocks until that is done. Failures to
    /// read or send are reported in the result.
    ///
    /// @throws ApiException `INVALID_REQUEST` for a negative offset, or see [#checkTarget]
    public ResendResult step(Request request) {
        if (request.target != null) {
            checkTarget(request.source.topic(), request.target);
        }
        if (request.fromOffset < 0) {
            throw new ApiException(ApiError.badField("fromOffset", "must be 0 or more"));
        }
        return new Step(request).run();
    }

    /// Checks the name of a target topic, but not that it exists.
    ///
    /// @throws ApiException `INVALID_REQUEST` if the target is the source or an internal topic
    public static void checkTarget(String source, String target) {
        if (source.equals(target)) {
            throw new ApiException(ApiError.badField("target", "must not be the source topic"));
        }
        if (TopicNameValidator.isInternal(target)) {
            throw new ApiException(ApiError.badField("target", "must not be an internal topic"));
        }
    }

    private synchronized Producer producer() {
        if (producer == null) {
            producer =
                    client.producer(
                            ProducerConfig.DEFAULT
                                    .withMaxBlock(TIMEOUT)
                                    .withDeliveryTimeout(TIMEOUT));
        }
        return producer;
    }

    @Override
    public synchronized void close() {
        if (producer != null) {
            var _ = producer.close(Duration.ZERO);
        }
    }

    /// The state of one step. Not thread-safe.
    private final class Step {

        private final Request request;
        private final RecordSelector selector;
        private final long startMs = Clock.SYSTEM.monotonicMs();

        /// Acknowledgements by source offset, ascending.
        private final Map<Long, CompletableFuture<?>> sends = new LinkedHashMap<>();

        private long nextOffset;
        private int keylessPartition;
        private boolean isTargetCompacted;
        private int matched;
        private long sentBytes;
        private long checkpointBytes = FIRST_CHECKPOINT_BYTES;
        private boolean isSlow;
        private boolean hasRejectedRecord;
        private @Nullable String failure;

        Step(Request request) {
            this.request = request;
            this.selector = new RecordSelector(request.filter, request.times);
            this.nextOffset = request.fromOffset;
        }

        ResendResult run() {
            try (var reader = client.reader(ReaderConfig.DEFAULT)) {
                if (request.target != null) {
                    int partitions = client.admin().partitionsFor(request.target).size();
                    keylessPartition = request.source.partition() % partitions;
                    isTargetCompacted =
                            CleanupPolicyLookup.isCompacted(client.admin(), request.target);
                }
                reader.assign(request.source, StartPosition.at(nextOffset));
                while (canContinue() && !isOutOfTime()) {
                    readBatch(reader);
                }
                if (canContinue() && nextOffset == request.fromOffset) {
                    failure =
                            "no record could be read at offset %d within %d s%s"
                                    .formatted(
                                            nextOffset,
                                            TIMEOUT.toSeconds(),
                                            isBlocked(reader)
                                                    ? ", because a transaction is open there"
                                                    : "");
                }
            } catch (ClientException | RecordFormatException e) {
                failure = e.getMessage();
            }
            return awaitResult();
        }

        private boolean isBlocked(Reader reader) {
            return reader.lastStableOffset(request.source).orElse(Long.MAX_VALUE) <= nextOffset
                    && nextOffset < reader.highWatermark(request.source).orElse(0);
        }

        private boolean canContinue() {
            return nextOffset < request.endOffset
                    && failure == null
                    && !hasRejectedRecord
                    && !isSlow
                    && sends.size() < MAX_STEP_RECORDS
                    && sentBytes < MAX_STEP_BYTES
                    && !selector.isExhausted();
        }

        private boolean isOutOfTime() {
            long limitMs = nextOffset > request.fromOffset ? STEP_MS : TIMEOUT.toMillis();
            return Clock.SYSTEM.monotonicMs() - startMs >= limitMs;
        }

        private void readBatch(Reader reader) {
            var fetched = reader.pollBatch(POLL);
            long fromOffset =
                    fetched.isPresent()
                            ? fetched.get().fromOffset()
                            : reader.position(request.source).orElse(nextOffset);
            if (fromOffset < nextOffset) {
                failure =
                        "the partition has lost its records from offset %d; check the range"
                                .formatted(fromOffset);
                return;
            }
            if (fetched.isPresent()) {
                try (var records =
                        new RemoteDecodingReader(
                                client,
                                fetched.get().batch(),
                                selector.usedParts(),
                                this::isInRange)) {
                    while (records.hasNext()) {
                        if (!canContinue()) {
                            return;
                        }
                        process(records.next());
                    }
                }
            }
            // Skips offsets that have no records: markers, aborted records and compacted ones.
            advanceTo(reader.position(request.source).orElse(nextOffset));
        }

        private void advanceTo(long offset) {
            nextOffset = Math.clamp(offset, nextOffset, request.endOffset);
        }

        private boolean isInRange(Record record) {
            return record.offset() >= request.fromOffset
                    && record.offset() < request.endOffset
                    && selector.isInTimeRange(record);
        }

        private void process(ResponseRecord read) {
            var record = read.record();
            if (record.offset() >= nextOffset
                    && record.offset() < request.endOffset
                    && selector.select(record, read.decoded())) {
                send(record);
            }
            advanceTo(record.offset() + 1);
        }

        private void send(Record record) {
            matched++;
            if (request.target == null) {
                return;
            }
            var key = record.keyBytes();
            if (key == null && isTargetCompacted) {
                // The target would reject the whole batch, including records that have a key.
                var message =
                        "the record has no key, which the compacted topic %s requires"
                                .formatted(request.target);
                reject(record, new IllegalArgumentException(message));
                return;
            }
            var copy =
                    new ProducerRecord(
                            request.target,
                            key == null ? keylessPartition : null,
                            key,
                            record.valueBytes(),
                            record.headers(),
                            null);
            sentBytes += RecordMatcher.sizeBytes(record);
            try {
                var sent = producer().send(copy);
                sends.put(record.offset(), sent);
                if (sentBytes >= checkpointBytes) {
                    checkpointBytes = 2 * sentBytes;
                    var _ = sent.handle((_, _) -> true).join();
                    isSlow = Clock.SYSTEM.monotonicMs() - startMs >= SLOW_STEP_MS;
                }
            } catch (ClientException e) {
                reject(record, e);
            }
        }

        /// Fails one record and ends the step.
        private void reject(Record record, RuntimeException cause) {
            sends.put(record.offset(), CompletableFuture.failedFuture(cause));
            hasRejectedRecord = true;
        }

        private ResendResult awaitResult() {
            var failedOffsets = new ArrayList<Long>();
            boolean mayBeStored = false;
            for (var send : sends.entrySet()) {
                try {
                    var _ = send.getValue().join();
                } catch (CompletionException e) {
                    var cause = e.getCause() == null ? e : e.getCause();
                    if (failedOffsets.isEmpty()) {
                        failure = cause.getMessage();
                    }
                    failedOffsets.add(send.getKey());
                    mayBeStored |=
                            cause instanceof ClientException.OutcomeUnknown
                                    || (cause instanceof ClientException.DeliveryTimeout timeout
                                            && timeout.isOutcomeUnknown());
                }
            }
            var note = mayBeStored ? "; the target may have stored these records anyway" : "";
            return new ResendResult(
                    nextOffset,
                    matched,
                    sends.size() - failedOffsets.size(),
                    selector.counts(),
                    failedOffsets,
                    Optional.ofNullable(failure).map(message -> message + note));
        }
    }
}

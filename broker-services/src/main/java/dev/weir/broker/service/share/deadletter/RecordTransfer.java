// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.ReadQuery;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.broker.service.produce.ProducerIdService;
import dev.weir.broker.service.produce.validation.InvalidRecordErrors;
import dev.weir.broker.service.share.ShareLogReader;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.security.QuotaKey;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.time.Clock;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Reads and appends records on any node with the permissions, memory and quotas of one caller.
///
/// Its methods block, so it is meant for a virtual thread. They throw an [ApiException] if they
/// fail or if the transfer has lasted for 15 seconds. Not thread-safe.
final class RecordTransfer implements AutoCloseable {

    /// The most bytes of one read, unless its first record is larger.
    private static final int MAX_READ_BYTES = 512 << 10;

    private static final long TIMEOUT_MS = 15_000;

    private static final List<Compression> CODECS =
            List.of(Compression.ZSTD, Compression.GZIP, Compression.LZ4, Compression.SNAPPY);

    /// The node's components that transfers use.
    record Services(
            MetadataSource metadata,
            AccessControl access,
            EffectiveConfigs configs,
            FetchService fetch,
            ShareLogReader logs,
            ProduceService produce,
            ProducerIdService producerIds,
            RequestResources resources) {

        boolean isCompacted(ClusterImage image, UUID topicId) {
            return configs.resolver(image)
                    .forTopic(ConfigKeys.CLEANUP_POLICY, topicId, 1)
                    .value()
                    .contains(ConfigKeys.COMPACT);
        }

        String groupSetting(ClusterImage image, String group, ConfigKey key) {
            return configs.resolver(image).forGroup(key, group).value();
        }
    }

    /// The result of a read. An offset below `nextOffset` that has no record will never have one.
    ///
    /// @param leaderEpoch the epoch of the leader that was read; empty below the log start offset
    record Range(List<Record> records, long nextOffset, OptionalInt leaderEpoch) {

        Optional<Record> at(long offset) {
            return records.stream().filter(record -> record.offset() == offset).findFirst();
        }
    }

    private final Services services;
    private final RequestContext caller;

    /// Holds the records that were read, and the batches that are built from them.
    private final FetchMemoryLimiter.Lease memory;

    RecordTransfer(Services services, RequestContext caller) {
        this.services = services;
        this.caller = caller.withTimeout(Clock.SYSTEM.monotonicMs(), TIMEOUT_MS);
        this.memory = services.resources().memory(caller).fetch().lease(caller.owner());
    }

    /// Returns the caller, with the deadline of the transfer.
    RequestContext caller() {
        return caller;
    }

    /// Returns the readable offsets and the leader epoch of a partition.
    ReadBounds bounds(TopicIdPartition partition) {
        var latest = new OffsetQuery.Latest(IsolationLevel.READ_UNCOMMITTED);
        return ReadBounds.of(
                await(services.fetch().listOffsets(caller, target(partition), latest)));
    }

    /// Reads the first stored batch that ends above `offset`.
    PartitionBatches readBatch(TopicIdPartition partition, long offset) {
        // The batch is dropped at once, and must not compete with the records that are held.
        return await(services.logs().readBatch(partition, offset, caller, memory.uncounted()));
    }

    /// Reads from `offset`, and returns a range that ends above it.
    Range read(TopicIdPartition partition, long offset, int maxRecords) {
        var query =
                new ReadQuery(
                        new ReadStartPosition.At(offset),
                        maxRecords,
                        MAX_READ_BYTES,
                        0,
                        IsolationLevel.READ_UNCOMMITTED,
                        FilterSpec.NONE,
                        false);
        ReadQuery.Result result;
        try (var batches = services.resources().memory(caller).fetch().lease(caller.owner())) {
            result = await(services.fetch().read(caller, target(partition), query, batches));
            memory.add(result.records().stream().mapToLong(ResponseRecord::sizeBytes).sum());
        } catch (ApiException e) {
            var logStart = e.error().metadata().get("log_start");
            if (e.error().reason() == ErrorReason.OFFSET_OUT_OF_RANGE
                    && logStart != null
                    && offset < Long.parseLong(logStart)) {
                return new Range(List.of(), Long.parseLong(logStart), OptionalInt.empty());
            }
            throw e;
        }
        if (result.nextOffset() <= offset) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.HIGH_WATERMARK_NOT_READY,
                            "offset " + offset + " is not readable yet; retry"));
        }
        return new Range(
                result.records().stream().map(ResponseRecord::record).toList(),
                result.nextOffset(),
                OptionalInt.of(result.bounds().leaderEpoch()));
    }

    /// Returns whether the records that were read must be appended before more are read.
    boolean isMemoryFull() {
        return memory.heldBytes() > MAX_READ_BYTES;
    }

    /// Returns whether a record is within the size that a node accepts for any topic.
    static boolean isStorable(Record record) {
        return batchBytes(record)
                <= ConfigKeys.effectiveValue(ConfigKeys.MAX_MESSAGE_BYTES, Long.MAX_VALUE);
    }

    /// Returns why a topic's leader would refuse a record, or empty if it would accept it. One
    /// refused record would make [#append] fail for the others too.
    Optional<String> findRefusal(TopicIdPartition partition, Record record) {
        var topicId = partition.topicId();
        int maxBytes = maxBatchBytes(topicId);
        var batch = batches(List.of(record), maxBytes).getFirst();
        var result =
                services.isCompacted(services.metadata().image(), topicId)
                        ? BatchValidator.checkForKeyedAppend(batch, 0, batch.limit(), maxBytes)
                        : BatchValidator.checkForAppend(batch, 0, batch.limit(), maxBytes);
        return switch (result) {
            case BatchValidationResult.Valid _, BatchValidationResult.WrongMaxTimestamp _ ->
                    findSchemaViolation(partition, batch);
            case BatchValidationResult.MissingKeys _ ->
                    Optional.of("it has no key, but the topic is compacted");
            case BatchValidationResult.Malformed malformed -> Optional.of(malformed.reason());
            case BatchValidationResult.TooLarge _,
                    BatchValidationResult.RecordTooLarge _,
                    BatchValidationResult.DecompressedTooLarge _ ->
                    Optional.of("it is too large for max.message.bytes=" + maxBytes);
        };
    }

    private Optional<String> findSchemaViolation(TopicIdPartition partition, ByteBuffer batch) {
        try {
            await(services.produce().validate(caller, partition, batch));
            return Optional.empty();
        } catch (ApiException e) {
            if (InvalidRecordErrors.index(e.error()).isEmpty()) {
                throw e;
            }
            return Optional.of(InvalidRecordErrors.reason(e.error()));
        }
    }

    /// Releases the memory of the preceding reads.
    void releaseMemory() {
        memory.release();
    }

    /// Returns a new id for [#append].
    long newProducerId() {
        return await(services.producerIds().allocate(caller)).producerId();
    }

    /// Appends records in order with new timestamps, and waits until all in-sync replicas have
    /// them. After a failure, some may be stored. Releases the memory of the preceding reads.
    ///
    /// @param producerId if present, a partition ignores the records if it has stored them with
    ///   this id before. The id must be used for no others, and those of a partition must fit one
    ///   batch
    void append(Map<TopicIdPartition, List<Record>> records, OptionalLong producerId) {
        var quotas = services.resources().quotas();
        var throttle = quotas.throttle(QuotaKey.PRODUCER_BYTE_RATE, caller, "");
        var _ = await(quotas.delay(throttle, caller));
        try (var session = services.produce().openSession(caller)) {
            var appends = new ArrayList<CompletableFuture<ProduceReceipt>>();
            records.forEach(
                    (partition, each) -> {
                        for (var batch : batches(each, maxBatchBytes(partition.topicId()))) {
                            producerId.ifPresent(
                                    id -> RecordBatch.stampProducer(batch, 0, id, (short) 0, 0));
                            memory.add(batch.capacity());
                            throttle.charge(batch.limit());
                            appends.add(submit(session, partition, batch));
                        }
                    });
            appends.forEach(this::await);
        }
        memory.release();
    }

    /// Returns batches of at most `maxBytes`. A record that exceeds this has a batch of its own.
    private static List<ByteBuffer> batches(List<Record> records, int maxBytes) {
        long nowMs = System.currentTimeMillis();
        var batches = new ArrayList<ByteBuffer>();
        int limitBytes = Math.max(maxBytes, RecordBatchFormat.HEADER_BYTES);
        int next = 0;
        while (next < records.size()) {
            var builder = new RecordBatchBuilder(Compression.NONE, limitBytes);
            while (next < records.size() && tryAppend(builder, records.get(next), nowMs)) {
                next++;
            }
            batches.add(
                    builder.isEmpty()
                            ? compress(records.get(next++), maxBytes, nowMs)
                            : builder.build());
        }
        return batches;
    }

    /// Returns a batch of one record that its producer may have compressed to fit a limit. It has
    /// the first codec with which it fits `maxBytes`, or else the one that makes it smallest.
    private static ByteBuffer compress(Record record, int maxBytes, long nowMs) {
        ByteBuffer smallest = null;
        for (var codec : CODECS) {
            var builder = new RecordBatchBuilder(codec, batchBytes(record));
            var _ = tryAppend(builder, record, nowMs);
            var batch = builder.build();
            if (batch.limit() <= maxBytes) {
                return batch;
            }
            smallest = smallest == null || batch.limit() < smallest.limit() ? batch : smallest;
        }
        return Objects.requireNonNull(smallest);
    }

    private static boolean tryAppend(RecordBatchBuilder builder, Record record, long nowMs) {
        return builder.tryAppend(nowMs, record.key(), record.value(), record.headers());
    }

    /// Returns an upper bound for the size of a batch that contains only this record.
    static int batchBytes(Record record) {
        return Math.toIntExact(RecordBatchFormat.HEADER_BYTES + RecordCopies.sizeOf(record));
    }

    /// Returns the `max.message.bytes` of a topic.
    int maxBatchBytes(UUID topicId) {
        return services.configs().maxMessageBytes(services.metadata().image(), topicId);
    }

    private CompletableFuture<ProduceReceipt> submit(
            ProduceSession session, TopicIdPartition partition, ByteBuffer batch) {
        var stored = new CompletableFuture<ProduceReceipt>();
        long deadlineMs = caller.withTimeout(Clock.SYSTEM.monotonicMs(), TIMEOUT_MS).deadlineMs();
        session.append(
                session.topic(new RequestedTopic.ById(partition.topicId())),
                partition.partition(),
                batch,
                new ProduceSession.Options(Acks.ALL, OptionalInt.empty(), deadlineMs),
                new ProduceBatchListener() {
                    @Override
                    public void onStored(ProduceReceipt receipt) {
                        stored.complete(receipt);
                    }

                    @Override
                    public void onRejected(ApiError error) {
                        stored.completeExceptionally(new ApiException(error));
                    }
                });
        return stored;
    }

    /// Waits for the result of a call until the deadline of the transfer.
    <T> T await(CompletableFuture<T> call) {
        try {
            long remainingMs = caller.deadlineMs() - Clock.SYSTEM.monotonicMs();
            return call.orTimeout(remainingMs, TimeUnit.MILLISECONDS).join();
        } catch (CompletionException e) {
            throw new ApiException(
                    e.getCause() instanceof TimeoutException
                            ? ApiError.of(
                                    ErrorReason.NODE_OVERLOADED,
                                    "reading or writing dead letters timed out; retry")
                            : Failures.toError("the transfer of dead letters", e));
        }
    }

    private static ReadTarget target(TopicIdPartition partition) {
        return new ReadTarget(
                new RequestedTopic.ById(partition.topicId()),
                partition.partition(),
                OptionalInt.empty());
    }

    @Override
    public void close() {
        memory.close();
    }
}

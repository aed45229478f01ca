// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.encoding.EncodedRecords;
import dev.weir.broker.service.produce.encoding.KeyAndValue;
import dev.weir.broker.service.produce.encoding.RecordSchemas;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.common.security.QuotaKey;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionalProducerIds;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// A fake `TransactionBackend` that records the calls of a transaction session as text, and
/// completes them when the test says so. Everything runs on the test's thread.
final class ScriptedBackend implements TransactionBackend, Scheduler {

    static final long PRODUCER_ID = TransactionalProducerIds.of(0, 1);
    static final int MAX_BATCH_BYTES = 1_000;
    static final int STREAM_LIMIT_BYTES = 100_000;

    final MemoryBudget budget = new MemoryBudget(1_000_000);
    long nowMs;

    private final List<Call> pending = new ArrayList<>();
    private final List<Runnable> timers = new ArrayList<>();

    private record Call(String text, CompletableFuture<Object> result) {}

    static ProducerIdentity epoch(int epoch) {
        return new ProducerIdentity(PRODUCER_ID, (short) epoch);
    }

    static SessionRequest.Write write(int partition, String... values) {
        return write("t", partition, values);
    }

    static SessionRequest.Write write(String topic, int partition, String... values) {
        var records =
                Stream.of(values)
                        .map(
                                value ->
                                        new OutputRecord(
                                                0,
                                                null,
                                                StandardCharsets.UTF_8.encode(value),
                                                List.of()))
                        .toList();
        return new SessionRequest.Write(
                new RequestedTopic.ByName(topic),
                OptionalInt.of(partition),
                Compression.NONE,
                records,
                RecordSchemas.NONE);
    }

    static SessionRequest.Write jsonWrite() {
        var plain = write(0, "{}");
        var latest = new RecordSchemas.Selector(OptionalInt.empty(), "", 0, "");
        return new SessionRequest.Write(
                plain.topic(),
                plain.partition(),
                plain.compression(),
                plain.records(),
                new RecordSchemas(null, latest));
    }

    static SessionRequest.Offsets offsets(String group) {
        return new SessionRequest.Offsets(group, "", 0, "", List.of());
    }

    SessionLimiter limiter(QuotaEnforcer quotas) {
        var caller =
                RequestContext.ofConnection(
                        Principal.ANONYMOUS, "grpc", null, RequestContext.Source.CLIENT);
        return new SessionLimiter(
                budget,
                STREAM_LIMIT_BYTES,
                quotas.throttle(QuotaKey.PRODUCER_BYTE_RATE, caller, ""),
                RequestMeters.NONE);
    }

    /// Returns the calls that have not been completed, oldest first. The list is guarded by a lock
    /// because, as an exception, [ScriptedTransactions] receives calls from another thread.
    synchronized List<String> pending() {
        return pending.stream().map(Call::text).toList();
    }

    void complete(String call) {
        take(call).complete(null);
    }

    /// Completes the encoding of a [#jsonWrite], which makes its record larger.
    void encoded() {
        budget.charge(300);
        var record = new KeyAndValue(null, ByteBuffer.allocate(100));
        take("encode").complete(new EncodedRecords(List.of(record), 300));
    }

    void initialized(String call, int epoch) {
        take(call).complete(epoch(epoch));
    }

    void ended(String call, boolean isCommitted, int nextEpoch) {
        take(call).complete(new TransactionResult.Ended(isCommitted, epoch(nextEpoch)));
    }

    void fail(String call, ErrorReason reason) {
        take(call).completeExceptionally(new ApiException(ApiError.of(reason, "scripted")));
    }

    void runTimers() {
        var due = List.copyOf(timers);
        timers.clear();
        due.forEach(Runnable::run);
    }

    private synchronized CompletableFuture<Object> take(String call) {
        assertThat(pending()).contains(call);
        return pending.remove(pending().indexOf(call)).result();
    }

    private synchronized <T> CompletableFuture<T> call(String text, Class<T> type) {
        var result = new CompletableFuture<Object>();
        pending.add(new Call(text, result));
        return result.thenApply(type::cast);
    }

    @Override
    public CompletableFuture<ProducerIdentity> init(SessionRequest.Start start) {
        return call(
                "init" + start.previous().map(each -> " after e" + each.epoch()).orElse(""),
                ProducerIdentity.class);
    }

    @Override
    public CompletableFuture<TransactionResult.Ended> commit(
            String id, ProducerIdentity producer, Runnable onAttempt) {
        onAttempt.run();
        return call("commit e" + producer.epoch(), TransactionResult.Ended.class);
    }

    @Override
    public CompletableFuture<TransactionResult.Ended> abort(String id, ProducerIdentity producer) {
        return call("abort e" + producer.epoch(), TransactionResult.Ended.class);
    }

    @Override
    public void authorize(String id) {
        if (!id.equals("id")) {
            throw new ApiException(ApiError.of(ErrorReason.ACL_DENIED, "scripted"));
        }
    }

    @Override
    public CompletableFuture<Void> abandon(String id, ProducerIdentity producer) {
        return call("abandon e" + producer.epoch(), Void.class);
    }

    @Override
    public CompletableFuture<Void> commitOffsets(
            String id, ProducerIdentity producer, SessionRequest.Offsets offsets) {
        return call("offsets e" + producer.epoch() + " " + offsets.group(), Void.class);
    }

    @Override
    public ResolvedTopic topic(RequestedTopic topic) {
        if (!topic.equals(new RequestedTopic.ByName("t"))) {
            throw new ApiException(ApiError.of(ErrorReason.ACL_DENIED, "scripted"));
        }
        return new ResolvedTopic(new UUID(0, 1), "t", 2);
    }

    @Override
    public CompletableFuture<EncodedRecords> encodeJson(
            SessionRequest.Write write, long deadlineMs) {
        return call("encode", EncodedRecords.class);
    }

    @Override
    public int keylessPartition(ResolvedTopic topic) {
        return 0;
    }

    @Override
    public int maxBatchBytes(ResolvedTopic topic) {
        return MAX_BATCH_BYTES;
    }

    /// The text has the epoch, the partition, the base sequence and the number of records.
    @Override
    public CompletableFuture<Void> append(
            String id, ResolvedTopic topic, int partition, ByteBuffer bytes, long deadlineMs) {
        var batch = RecordBatch.peek(bytes, 0);
        assertThat(batch.isTransactional()).isTrue();
        return call(
                "append e%d p%d s%d n%d"
                        .formatted(
                                batch.producerEpoch(),
                                partition,
                                batch.baseSequence(),
                                batch.recordCount()),
                Void.class);
    }

    @Override
    public Executor encoders() {
        return Runnable::run;
    }

    @Override
    public Clock clock() {
        return Clock.of(() -> nowMs * 1_000_000, () -> 0);
    }

    @Override
    public Scheduler scheduler() {
        return this;
    }

    @Override
    public Future<?> schedule(long delay, TimeUnit unit, Runnable task) {
        timers.add(task);
        // The code under test cancels no tasks.
        return new CompletableFuture<>();
    }

    @Override
    public void close() {}
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.broker.service.consume.ConsumeFixture.MEMORY_BYTES;
import static dev.weir.broker.service.consume.ConsumeFixture.P0;
import static dev.weir.broker.service.consume.ConsumeFixture.P1;
import static dev.weir.broker.service.consume.ConsumeFixture.options;
import static dev.weir.broker.service.consume.InMemoryConsumeBackend.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.TestLeases;
import dev.weir.broker.foundation.limits.quota.TestQuotas;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.common.security.QuotaKey;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;
import java.util.Map;

/// Tests how a slow client, its quota and the memory budgets limit a `Consume` stream.
class ConsumeFlowControlTest {

    @AutoClose private final ConsumeFixture fixture = new ConsumeFixture();
    private final InMemoryConsumeBackend backend = fixture.backend;

    @Test
    void stopsFetchingAtMaxDeliveriesEvenFromNewPartitions() {
        backend.append(P0, 2);
        backend.append(P1, 2);
        var stream = fixture.start(options().maxRecords(1).maxDeliveries(2), P0);
        backend.assign(P1);
        fixture.awaitIdle();
        assertThat(backend.positions()).containsEntry(P1, 0L);
        assertThat(fixture.deliveries).hasSize(2);

        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(fixture.deliveries).hasSize(3).endsWith("3: t-1 [0]");
    }

    @Test
    void deliversOnlyWhileTransportIsReady() {
        backend.append(P0, 1);
        fixture.isTransportReady = false;
        var stream = fixture.start(options(), P0);
        assertThat(fixture.deliveries).isEmpty();

        fixture.isTransportReady = true;
        stream.onTransportReady();
        fixture.awaitIdle();

        assertThat(fixture.deliveries).hasSize(1);
    }

    @Test
    void stopsDeliveringButStillCommitsWhenEncodedSizeExceedsQuota() {
        TestQuotas.setQuota(
                fixture.resources,
                QuotaKey.CONSUMER_BYTE_RATE,
                1.5 * ConsumeFixture.DELIVERY_BYTES);
        backend.append(P0, 4);
        var stream = fixture.start(options().maxRecords(1), P0);

        stream.onProcessed(2);
        fixture.awaitIdle();

        assertThat(fixture.deliveries).hasSize(2);
        assertThat(backend.commits).containsExactly(Map.of(P0, 2L));
    }

    @Test
    void streamReservesOnlyItsReadAheadForSmallBatches() {
        backend.append(P0, 2);

        fixture.start(options().maxRecords(1).maxDeliveries(1), P0);

        assertThat(fixture.readAheadMemory.usedBytes()).isEqualTo(ConsumeOptions.CREDIT_BYTES);
        assertThat(fixture.largeBatches.usedBytes()).isZero();
        assertThat(fixture.countedStreams).hasValue(1);
    }

    @Test
    void rejectsStreamWithoutMemoryForItsReadAhead() {
        fixture.readAheadMemory.charge(MEMORY_BYTES);

        fixture.open(options()).start();

        assertThat(fixture.ends).singleElement().asString().startsWith("NODE_OVERLOADED");
        assertThat(fixture.countedErrors).containsExactly("NODE_OVERLOADED");
        assertThat(fixture.requested).hasValue(0);
        fixture.readAheadMemory.release(MEMORY_BYTES);
    }

    @Test
    void largeBatchIsReadAgainWhenMemoryBecomesFree() {
        var large = batch(2, 100_000);
        backend.append(P0, large);
        try (var other = fixture.largeBatches.lease(TestCallers.ANONYMOUS.owner())) {
            other.add(MEMORY_BYTES);
            fixture.start(options().maxRecords(1).maxDeliveries(1), P0);
            assertThat(fixture.deliveries).isEmpty();
            assertThat(backend.positions()).containsEntry(P0, 0L);
        }
        fixture.awaitIdle();

        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]");
        assertThat(fixture.largeBatches.usedBytes()).isEqualTo(2L * large.sizeBytes());
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void decompressedRecordIsKeptOnlyWithReservedMemory(Compression compression) {
        int valueBytes = 400_000;
        var builder = new RecordBatchBuilder(compression, 8 << 20);
        for (int i = 0; i < 3; i++) {
            builder.tryAppend(0, (byte[]) null, new byte[valueBytes], List.of());
        }
        backend.append(P0, RecordBatch.at(builder.build(), 0));
        ConsumeStream stream;
        try (var other = fixture.largeBatches.lease(TestCallers.ANONYMOUS.owner())) {
            other.add(MEMORY_BYTES);
            stream = fixture.start(options().maxRecords(1).maxDeliveries(1), P0);
            assertThat(backend.positions()).containsEntry(P0, 1L);
        }

        stream.onProcessed(1);
        fixture.awaitIdle();
        assertThat(fixture.largeBatches.usedBytes()).isGreaterThan(valueBytes);
        stream.onProcessed(2);
        fixture.awaitIdle();

        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]", "2: t-0 [1]", "3: t-0 [2]");
    }

    @Test
    void largeDeliveryWaitsForMemoryAndHoldsItUntilTheTransportCloses() {
        var builder = new RecordBatchBuilder(Compression.ZSTD, 8 << 20);
        builder.tryAppend(0, (byte[]) null, new byte[4_000_000], List.of());
        backend.append(P0, RecordBatch.at(builder.build(), 0));
        var memory = fixture.resources.memory(TestCallers.ANONYMOUS).fetch();
        fixture.isClientReading = false;
        ConsumeStream stream;
        try (var other = memory.lease(TestCallers.ANONYMOUS.owner())) {
            other.add(64 << 20);
            stream = fixture.start(options(), P0);
            assertThat(fixture.deliveries).isEmpty();
        }
        fixture.awaitIdle();
        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]");

        stream.halfClose();
        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(backend.commits).isEmpty();
        assertThat(memory.usedBytes()).isGreaterThan(4_000_000);
        try (var other = memory.lease(TestCallers.ANONYMOUS.owner())) {
            other.add(64 << 20);
            other.await(1_000_000, () -> {});
            TestLeases.revokeLeases(memory);
            assertThat(fixture.isReset).isTrue();
        }
        stream.onTransportClosed();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void slowClientResumesInsideLargeBatchAfterItsMemoryIsRevoked() {
        backend.append(P0, batch(2, 150_000));
        var stream = fixture.start(options().maxRecords(1).maxDeliveries(1), P0);
        try (var other = fixture.largeBatches.lease(TestCallers.ANONYMOUS.owner())) {
            other.await(500_000, () -> {});
            TestLeases.revokeLeases(fixture.largeBatches);
            fixture.awaitIdle();
            assertThat(other.isWaiting()).isFalse();
            assertThat(backend.positions()).containsEntry(P0, 1L);
        }

        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]", "2: t-0 [1]");
    }
}

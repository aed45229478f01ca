// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.broker.service.consume.ConsumeFixture.P0;
import static dev.weir.broker.service.consume.ConsumeFixture.options;
import static dev.weir.broker.service.schema.decode.InMemorySchemas.number;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.limits.quota.TestQuotas;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.schema.decode.InMemorySchemas;
import dev.weir.client.FetchedBatch;
import dev.weir.common.security.QuotaKey;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Tests what a `Consume` stream delivers and commits when its group has a filter.
class ConsumeFilterTest {

    private static final String MATCH = "{\"n\":1}";
    private static final String OTHER = "{\"n\":2}";

    @AutoClose private final ConsumeFixture fixture = new ConsumeFixture();
    private final InMemoryConsumeBackend backend = fixture.backend;

    ConsumeFilterTest() {
        fixture.groupFilter = "value.n < 2";
    }

    /// A subscription's lag grows while no record matches its filter:
    /// <https://github.com/allegro/hermes/issues/515>
    @Test
    void commitsWithoutDeliveryIfNothingMatches() {
        append(OTHER, "{}", "{\"n\":null}");

        fixture.start(options(), P0);

        assertThat(fixture.deliveries).isEmpty();
        assertThat(backend.committed).isEqualTo(Map.of(P0, 3L));
    }

    @Test
    void skippedRecordsAreNotCommittedBeforeAnEarlierDelivery() {
        append(MATCH, OTHER, "not JSON", OTHER);
        var stream = fixture.start(options().maxRecords(1), P0);
        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]", "2: t-0 [2]");
        assertThat(backend.commits).isEmpty();

        stream.onProcessed(2);
        fixture.awaitIdle();

        assertThat(backend.commits).containsExactly(Map.of(P0, 4L));
    }

    @Test
    void skippedRecordsAreCommittedInTheTransactionOfAnEarlierResult() {
        append(MATCH, OTHER, OTHER);
        var stream = fixture.start(options().maxRecords(1), P0);

        stream.onResult(1, List.of());
        fixture.awaitIdle();

        assertThat(backend.transactionalCommits).containsExactly(Map.of(P0, 3L));
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void recordIsNotSkippedWithAFilterThatHasBeenReplaced() {
        fixture.start(options(), P0);

        fixture.groupFilter = "value.n < 3";
        append(OTHER);

        assertThat(fixture.awaitEnd()).startsWith("GROUP_FILTER_CHANGED");
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void untilEndFinishesAfterRecordsThatDoNotMatch() {
        append(OTHER, OTHER);
        fixture.start(options().untilEnd(true), P0);

        backend.advance(Duration.ofSeconds(1));

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(backend.committed).isEqualTo(Map.of(P0, 2L));
    }

    @Test
    void skippedRecordsCountTowardsQuotaAndLaterOnesWait() {
        TestQuotas.setQuota(fixture.resources, QuotaKey.CONSUMER_BYTE_RATE, 1_000);
        append(OTHER + " ".repeat(50_000));
        fixture.start(options(), P0);

        append(MATCH);
        fixture.awaitIdle();

        assertThat(fixture.deliveries).isEmpty();
        assertThat(fixture.ends).isEmpty();
        assertThat(backend.committed).isEqualTo(Map.of(P0, 1L));
    }

    @Test
    void costlyBatchIsEvaluatedInPartsWithoutOmittingARecord() {
        var large = OTHER + " ".repeat((int) ConsumeFilter.MAX_STEPS_PER_DELIVERY / 8);
        append(large, large, large, large, large, large, large, large, MATCH);

        fixture.start(options(), P0);

        assertThat(fixture.deliveries).containsExactly("1: t-0 [8]");
        assertThat(backend.committed.get(P0)).isBetween(1L, 8L);
    }

    @Test
    void streamThatEndsWhileWaitingForAThreadEvaluatesNothing() {
        var quota =
                fixture.resources
                        .quotas()
                        .throttle(QuotaKey.REQUEST_PERCENTAGE, TestCallers.ANONYMOUS, "");
        try (var filter =
                        new ConsumeFilter(
                                "true",
                                Runnable::run,
                                quota,
                                quota,
                                fixture.schemas.decoders(),
                                TestCallers.ANONYMOUS,
                                false);
                var buffer = new ConsumeBatchBuffer(false)) {
            filter.compile(fixture.filterMemory);
            buffer.add(FetchedBatch.of(P0, 0, InMemoryConsumeBackend.batch(1, 1)));

            assertThat(filter.next(buffer, 1, () -> true)).isEmpty();
            assertThat(buffer.isEmpty()).isFalse();
        }
    }

    @Test
    void corruptBatchIsNotSkipped() {
        backend.appendCorrupt(P0, 2);

        fixture.start(options(), P0);

        assertThat(fixture.awaitEnd()).startsWith("STORED_BATCH_CORRUPT");
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void storedFilterThatDoesNotCompileEndsTheStreamBeforeItJoins() {
        fixture.groupFilter = "value.n =";

        fixture.start(options(), P0);

        assertThat(fixture.awaitEnd()).startsWith("INVALID_REQUEST");
        assertThat(backend.hasJoined).isFalse();
    }

    @Test
    void compiledFilterIsChargedWhileTheStreamRuns() {
        fixture.start(options(), P0);

        assertThat(fixture.filterMemory.usedBytes()).isPositive();
    }

    @Test
    void filterThatExceedsTheMemoryEndsTheStreamBeforeItJoins() {
        fixture.groupFilter = "key.matches('" + "(a)".repeat(300) + "')";

        fixture.start(options(), P0);

        assertThat(fixture.awaitEnd()).startsWith("NODE_OVERLOADED");
        assertThat(backend.hasJoined).isFalse();
    }

    @Test
    @Tag("long")
    void unavailableRegistryDelaysTheStreamWithoutSkippingARecord() {
        fixture.schemas.register(1, "t-value", InMemorySchemas.NUMBER);
        fixture.schemas.isAvailable = false;
        appendBytes(OTHER.getBytes(UTF_8), number(1, 1), number(1, 2));

        fixture.start(options(), P0);
        await("a failed lookup").until(() -> fixture.schemas.loads.get() > 0);
        assertThat(fixture.deliveries).isEmpty();
        assertThat(backend.committed).isEqualTo(Map.of(P0, 1L));

        fixture.schemas.isAvailable = true;
        await("a delivery").until(() -> !fixture.deliveries.isEmpty());
        assertThat(fixture.deliveries).containsExactly("1: t-0 [1]");
    }

    @Test
    @Tag("long")
    void lackOfMemoryDelaysTheStreamWithoutSkippingARecord() {
        var freeMemory = fixture.schemas.registerWithoutFreeMemory(1, "t-value");
        appendBytes(number(1, 1), number(1, 2));

        fixture.start(options(), P0);
        await("a retry").until(() -> fixture.schemas.loads.get() > 1);
        assertThat(fixture.deliveries).isEmpty();

        freeMemory.run();
        await("a delivery").until(() -> !fixture.deliveries.isEmpty());
        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]");
    }

    @Test
    void schemaThatWasUnknownIsLookedUpAgainForNewerRecords() {
        appendBytes(number(1, 2));
        fixture.start(options(), P0);
        await("a delivery").until(() -> fixture.deliveries.size() == 1);

        fixture.schemas.register(1, "t-value", InMemorySchemas.NUMBER);
        appendBytes(number(1, 2), number(1, 1));

        await("a delivery").until(() -> fixture.deliveries.size() == 2);
        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]", "2: t-0 [2]");
    }

    private void appendBytes(byte[]... values) {
        backend.append(P0, RecordBatch.at(InMemorySchemas.batch(values), 0));
    }

    private void append(String... values) {
        var builder = new RecordBatchBuilder(Compression.ZSTD, 8 << 20);
        for (var value : values) {
            builder.tryAppend(0, (byte[]) null, value.getBytes(UTF_8), List.of());
        }
        backend.append(P0, RecordBatch.at(builder.build(), 0));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.broker.service.consume.ConsumeFixture.P0;
import static dev.weir.broker.service.consume.ConsumeFixture.P1;
import static dev.weir.broker.service.consume.ConsumeFixture.options;
import static dev.weir.broker.service.consume.InMemoryConsumeBackend.rejection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Tests the gRPC `Consume` stream, on which the broker acts as a consumer group member for a
/// client. The broker sends records, and commits their offsets once the client acknowledges them
/// with a `processed` message. The tests cover sending, committing, rebalances and closing the
/// stream.
class ConsumeStreamTest {

    @AutoClose private final ConsumeFixture fixture = new ConsumeFixture();
    private final InMemoryConsumeBackend backend = fixture.backend;

    @Test
    void combinesAndSplitsBatchesIntoDeliveriesOfOnePartition() {
        backend.append(P0, 2);
        backend.append(P0, 2);
        backend.append(P1, 1);

        fixture.start(options().maxRecords(3), P0, P1);

        assertThat(fixture.deliveries)
                .containsExactly("1: t-0 [0, 1, 2]", "2: t-0 [3]", "3: t-1 [0]");
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void resumesAtCommittedOffsetInsideBatch() {
        backend.append(P0, 3);
        backend.committed.put(P0, 2L);

        fixture.start(options(), P0);

        assertThat(fixture.deliveries).containsExactly("1: t-0 [2]");
    }

    @Test
    void processedCommitsAllDeliveriesUpToItsId() {
        backend.append(P0, 1);
        backend.append(P1, 2);
        var stream = fixture.start(options().maxRecords(1), P0, P1);

        stream.onProcessed(2);
        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(backend.commits).containsExactly(Map.of(P0, 1L, P1, 1L));
        assertThat(fixture.requested).hasValue(3);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 2, Long.MAX_VALUE})
    void rejectsProcessedForUnsentDelivery(long deliveryId) {
        backend.append(P0, 1);
        var stream = fixture.start(options(), P0);

        stream.onProcessed(deliveryId);
        stream.halfClose();

        assertThat(fixture.awaitEnd()).startsWith("INVALID_REQUEST").contains("not " + deliveryId);
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void combinesOffsetsWhileCommitIsInFlight() {
        backend.append(P0, 3);
        backend.commitResponse = new CompletableFuture<>();
        var stream = fixture.start(options().maxRecords(1), P0);
        for (int id = 1; id <= 3; id++) {
            stream.onProcessed(id);
            fixture.awaitIdle();
        }

        backend.commitResponse.complete(null);
        fixture.awaitIdle();

        assertThat(backend.commits).containsExactly(Map.of(P0, 1L), Map.of(P0, 3L));
    }

    @Test
    void halfCloseCommitsOnlyProcessedDeliveries() {
        backend.append(P0, 3);
        backend.commitResponse = new CompletableFuture<>();
        var stream = fixture.start(options().maxRecords(1), P0);
        stream.onProcessed(1);
        fixture.awaitIdle();

        stream.onProcessed(2);
        stream.halfClose();

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(backend.committed).isEqualTo(Map.of(P0, 2L));
        assertThat(fixture.countedErrors).isEmpty();
    }

    @Test
    void halfCloseRepeatsCommitThatHasFailed() {
        backend.append(P0, 1);
        backend.commitResponse =
                CompletableFuture.failedFuture(rejection(ErrorReason.NOT_COORDINATOR));
        var stream = fixture.start(options(), P0);
        stream.onProcessed(1);
        fixture.awaitIdle();

        stream.halfClose();

        assertThat(fixture.awaitEnd()).isEqualTo("OK");
        assertThat(backend.committed).isEqualTo(Map.of(P0, 1L));
    }

    @Test
    void halfCloseFailsIfPendingCommitCannotBeConfirmed() {
        backend.append(P0, 1);
        backend.commitResponse = new CompletableFuture<>();
        backend.groupFailure = rejection(ErrorReason.NOT_COORDINATOR);
        var stream = fixture.start(options(), P0);

        stream.onProcessed(1);
        stream.halfClose();

        assertThat(fixture.awaitEnd()).startsWith("NOT_COORDINATOR");
    }

    @Test
    void cancellationCommitsProcessedDeliveriesAndSendsNothing() {
        backend.append(P0, 2);
        var stream = fixture.start(options().maxRecords(1), P0);

        stream.onProcessed(1);
        fixture.cancel();

        assertThat(backend.commits).containsExactly(Map.of(P0, 1L));
        assertThat(fixture.ends).isEmpty();
    }

    @Test
    void shutdownEndsStreamAndLaterErrorsAreIgnored() {
        var stream = fixture.start(options(), P0);

        fixture.streams.stopAll();
        stream.fail(ApiError.badField("start", "must be sent only once"));

        assertThat(fixture.awaitEnd()).startsWith("NODE_STOPPING");
        assertThat(fixture.countedErrors).containsExactly("NODE_STOPPING");
    }

    @Test
    void rejectionOfMemberEndsStreamWithSameReason() {
        backend.failNextPoll(rejection(ErrorReason.ACL_DENIED));

        fixture.start(options());

        assertThat(fixture.awaitEnd()).isEqualTo("ACL_DENIED: injected");
    }

    @Test
    void unexpectedExceptionEndsStreamWithInternalError() {
        backend.failNextPoll(new IllegalStateException("injected"));

        fixture.start(options());

        assertThat(fixture.awaitEnd()).startsWith("INTERNAL_ERROR");
    }

    @Test
    void revocationWaitsForSentDeliveriesAndDropsBufferedRecords() {
        backend.append(P0, 2);
        var stream = fixture.start(options().maxRecords(1).maxDeliveries(1), P0);
        backend.revoke(P0);
        fixture.awaitWaitingForClient();
        assertThat(backend.positions()).containsKey(P0);

        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(backend.commits).containsExactly(Map.of(P0, 1L));
        assertThat(backend.positions()).isEmpty();
        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]");
    }

    @Test
    void revocationDoesNotWaitForDeliveriesOfOtherPartitions() {
        backend.append(P0, 1);
        fixture.start(options(), P0, P1);

        backend.revoke(P1);
        fixture.awaitIdle();

        assertThat(backend.positions()).containsOnlyKeys(P0);
    }

    @Test
    void deliveryIsNotCommittedAfterItsRevocationHasTimedOut() {
        backend.append(P0, 1);
        var stream = fixture.start(options(), P0);
        backend.revoke(P0);
        fixture.awaitWaitingForClient();
        backend.advance(Duration.ofSeconds(45));
        fixture.awaitIdle();
        backend.assign(P0);
        fixture.awaitIdle();

        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(backend.commits).isEmpty();
        assertThat(fixture.deliveries).containsExactly("1: t-0 [0]", "2: t-0 [0]");
    }

    @Test
    void deliveryIsNotCommittedAfterItsPartitionWasLost() {
        backend.append(P0, 1);
        var stream = fixture.start(options(), P0);
        backend.lose(P0);
        backend.assign(P0);
        fixture.awaitIdle();

        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(backend.commits).isEmpty();
        assertThat(fixture.ends).isEmpty();
    }

    @Test
    void corruptBatchEndsStreamAfterEarlierRecordsAreCommitted() {
        backend.append(P0, 2);
        var stream = fixture.start(options(), P0);
        backend.appendCorrupt(P0, 3);
        fixture.awaitWaitingForClient();

        stream.onProcessed(1);

        assertThat(fixture.awaitEnd()).startsWith("STORED_BATCH_CORRUPT");
        assertThat(backend.commits).containsExactly(Map.of(P0, 2L));
    }

    @Test
    void skippedBatchIsCountedAndCommittedWithoutDelivery() {
        backend.skippedBatches = 2;
        backend.appendCorrupt(P0, 3);

        fixture.start(options().skipCorrupt(true), P0);

        assertThat(fixture.deliveries).isEmpty();
        assertThat(backend.commits).containsExactly(Map.of(P0, 3L));
        assertThat(fixture.countedSkips).as("skipped by the member and the stream").hasValue(3);
    }

    @Test
    void skippedBatchIsCommittedOnlyWithPrecedingDelivery() {
        backend.append(P0, 2);
        var stream = fixture.start(options().skipCorrupt(true), P0);
        backend.appendCorrupt(P0, 3);
        fixture.awaitIdle();
        assertThat(backend.commits).isEmpty();

        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(backend.commits).containsExactly(Map.of(P0, 5L));
    }
}

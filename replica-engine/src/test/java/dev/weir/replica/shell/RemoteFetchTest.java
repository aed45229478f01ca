// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RemoteLogState;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.LogConfig;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.RemoteReader;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionConfig;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Reads a leader whose offsets 0 to 9 are only in the remote tier, where a download is running.
class RemoteFetchTest {

    private final PartitionFixture fixture = new PartitionFixture(new SimulatedDisk());
    private final CompletableFuture<Optional<RemoteReader.Unavailable>> download =
            new CompletableFuture<>();
    private final List<FetchOutcome> outcomes = new ArrayList<>();

    @BeforeEach
    void lead() {
        apply(assignment(1, 0, 10));
        fixture.remote = request -> new RemoteReader.Loading(request.offset(), () -> download);
    }

    @Test
    void streamGetsEmptyResultWhileOtherReadersWaitForTheDownload() {
        fetch(params(0, false).forStream(ResourceOwner.SYSTEM));
        assertThat(((FetchOutcome.Data) outcomes.removeFirst()).slice().sizeBytes()).isZero();
        fetch(params(0, false));
        fetch(params(0, true).forStream(ResourceOwner.SYSTEM));
        assertThat(outcomes).isEmpty();

        fixture.remote =
                _ ->
                        new RemoteReader.Batches(
                                new HeapLogSlice(TestBatches.of("a"), 0, 1), List.of());
        download.complete(Optional.empty());
        assertThat(outcomes)
                .map(each -> TestBatches.values(((FetchOutcome.Data) each).slice().buffer()))
                .containsExactly(List.of("a"), List.of("a"));
    }

    @Test
    void tailHasTheEpochOfTheLastRemoteRecord() {
        assertThat(fixture.partition.tail().resultNow().orElseThrow().epochs().epochAt(9))
                .hasValue(0);
    }

    @Test
    void offsetsDoNotAppearExpiredUntilTheStoreWasChecked() {
        apply(assignment(2, 0, 0));
        fixture.isStartOffsetKnown = false;
        var lookups = new ArrayList<ListOffsetsOutcome>();
        fetch(params(5, false));
        fetch(params(10, false));
        fixture.partition.listOffsets(
                new OffsetQuery.Earliest(), OptionalInt.empty(), lookups::add);
        assertThat(outcomes.removeFirst()).isInstanceOf(FetchOutcome.RemoteUnavailable.class);
        assertThat(((FetchOutcome.Data) outcomes.removeFirst()).logStartOffset()).isZero();
        assertThat(lookups)
                .singleElement()
                .isInstanceOf(ListOffsetsOutcome.RemoteUnavailable.class);

        fixture.isStartOffsetKnown = true;
        fetch(params(5, false));
        assertThat(outcomes).containsExactly(new FetchOutcome.OffsetOutOfRange(5, 10, 10, 1));
    }

    /// Offset 5 is in the remote log, below it, above it, or the remote log is empty.
    @ParameterizedTest
    @CsvSource({"0, 10", "7, 10", "0, 3", "0, 0"})
    void recoveryHoldsOnlyReadsBelowTheLocalLog(long remoteStart, long remoteEnd) {
        apply(assignment(2, remoteStart, remoteEnd));
        fixture.isHeldByRecovery = true;
        var lookups = new ArrayList<ListOffsetsOutcome>();

        fetch(params(5, false));
        fetch(params(10, false));
        for (var query :
                List.of(
                        new OffsetQuery.Earliest(),
                        new OffsetQuery.ForTimestamp(1, IsolationLevel.READ_COMMITTED),
                        OffsetQuery.TierBoundary.EARLIEST_LOCAL)) {
            fixture.partition.listOffsets(query, OptionalInt.empty(), lookups::add);
        }

        var reason =
                "offsets below 10 cannot be read until an operator acknowledges the quorum"
                        + " recovery; run 'weir cluster health'";
        assertThat(outcomes.removeFirst()).isEqualTo(new FetchOutcome.RemoteUnavailable(reason));
        assertThat(((FetchOutcome.Data) outcomes.removeFirst()).logStartOffset()).isZero();
        assertThat(((ListOffsetsOutcome.Found) lookups.removeLast()).offset()).isEqualTo(10);
        assertThat(lookups)
                .hasSize(2)
                .containsOnly(new ListOffsetsOutcome.RemoteUnavailable(reason));
    }

    @Test
    void cancelledFetchStopsWaiting() {
        fixture.partition.fetch(params(0, true), outcomes::add).cancel();
        assertThat(download).isCancelled();
    }

    @Test
    void streamGetsFailureOnlyAfterADelay() {
        fixture.remote = _ -> new RemoteReader.Unavailable("down");
        fetch(params(0, true).forStream(ResourceOwner.SYSTEM));
        assertThat(outcomes).isEmpty();
        fixture.retries.remove().run();
        assertThat(outcomes).containsExactly(new FetchOutcome.RemoteUnavailable("down"));
    }

    @Test
    void offsetThatExpiresDuringItsDownloadIsOutOfRange() {
        fetch(params(0, false));
        apply(assignment(2, 5, 10));
        download.complete(Optional.empty());
        assertThat(outcomes).containsExactly(new FetchOutcome.OffsetOutOfRange(0, 5, 10, 1));
    }

    @Test
    void offsetsInNeitherTierAreNotOutOfRangeOrSkipped() {
        apply(assignment(2, 0, 5));
        fixture.remote = _ -> new RemoteReader.NoMatch();
        var lookups = new ArrayList<ListOffsetsOutcome>();
        fetch(params(5, false));
        fixture.partition.listOffsets(
                new OffsetQuery.ForTimestamp(1, IsolationLevel.READ_COMMITTED),
                OptionalInt.empty(),
                lookups::add);

        var reason =
                "offsets 5 to 9 are neither on the leader's disk nor in the committed remote log";
        assertThat(outcomes).containsExactly(new FetchOutcome.RemoteUnavailable(reason));
        assertThat(lookups).containsExactly(new ListOffsetsOutcome.RemoteUnavailable(reason));
    }

    @Test
    void leaderThatMayHaveASuccessorDoesNotReportMissingObjects() {
        fixture.remote = _ -> new RemoteReader.Corrupt(5, "missing");
        fetch(params(0, false));
        assertThat(outcomes.removeFirst())
                .isEqualTo(new FetchOutcome.Corrupt(0, OptionalLong.of(5), "missing"));

        apply(
                AssignmentBuilder.of(replica(1), replica(2))
                        .epochs(1, 2)
                        .remote(remoteLog(1, 0, 10)));
        fetch(params(0, false));
        assertThat(outcomes).singleElement().isInstanceOf(FetchOutcome.Rejected.class);
    }

    @Test
    void inspectionForHealthDoesNotWait() {
        assertThat(fixture.partition.contentAt(3))
                .isCompletedWithValue(new OffsetInspection.Remote(""));
        assertThat(fixture.partition.contentAt(3, ResourceOwner.SYSTEM)).isNotDone();
    }

    private void fetch(FetchParams params) {
        fixture.partition.fetch(params, outcomes::add);
    }

    private static FetchParams params(long offset, boolean waits) {
        return new FetchParams(
                offset, 1 << 20, OptionalInt.empty(), waits, IsolationLevel.READ_COMMITTED);
    }

    private static AssignedReplica replica(int nodeId) {
        return new AssignedReplica(nodeId, PartitionFixture.INCARNATION, new UUID(5, 6), true);
    }

    private static RemoteLogState remoteLog(long version, long startOffset, long endOffset) {
        return new RemoteLogState(version, 0, 0, startOffset, endOffset, 0, 100, 100);
    }

    private static AssignmentBuilder assignment(long version, long startOffset, long endOffset) {
        return AssignmentBuilder.of(replica(1))
                .epochs(1, 1)
                .remote(remoteLog(version, startOffset, endOffset));
    }

    private void apply(AssignmentBuilder assignment) {
        fixture.partition.applyImage(
                assignment.build(),
                PartitionConfig.DEFAULT,
                new LogConfig(64 << 10, 1_000_000_000L, 4 << 10));
        fixture.runWorkers();
        while (!fixture.flushes.isEmpty()) {
            fixture.runFlush();
        }
    }
}

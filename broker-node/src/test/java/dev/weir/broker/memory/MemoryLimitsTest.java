// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.connection.ConnectionAdmission;
import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.MemoryBudget.Admission;
import dev.weir.broker.foundation.limits.memory.TopicMemory;
import dev.weir.broker.memory.MemoryLimits.Share;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Tests that the shares and budgets of [MemoryLimits] fit the heap and the direct memory.
class MemoryLimitsTest {

    private static final int REQUEST_BYTES = 1_000;
    private static final int MESSAGE_BYTES = 4 << 20;

    @ParameterizedTest
    @CsvSource({"256, 768, 32", "2048, 6144, 256", "3072, 4096, 128", "3840, 4096, 64"})
    void offsetMapGrowsWithTheHeapButFitsBesideIt(long heapMib, long totalMib, long mapMib) {
        assertThat(MemoryLimits.offsetMapBytes(heapMib << 20, () -> totalMib << 20))
                .isEqualTo(mapMib << 20);
    }

    @ParameterizedTest
    @CsvSource({"67108864, 1", "67108864, 10", "536870912, 30", "100000007, 50"})
    void heldAndWaitingBytesFitWithinHeapPercentage(long heapBytes, int percent) {
        var shares = MemoryLimits.of(heapBytes, percent);

        long taken = 0;
        for (var budget : budgets(shares)) {
            taken += fill(budget);
        }

        assertThat(taken)
                .isLessThanOrEqualTo(heapBytes / 100 * percent)
                .isGreaterThan(heapBytes / 100 * percent * 9 / 10);
    }

    @ParameterizedTest
    @ValueSource(longs = {56, 64, 96, 128, 256, 512, 2_048, 65_536})
    void sharesFitTheHeapAndTheDirectMemory(long heapMib) {
        for (int percent = 1; percent <= 50; percent++) {
            var limits = MemoryLimits.of(heapMib << 20, percent);

            for (var shares : List.of(limits.heapShares(), limits.directShares())) {
                assertThat(shares.values()).allMatch(bytes -> bytes > 0);
                assertThat(shares.values().stream().mapToLong(Long::longValue).sum())
                        .as("%d%%: %s", percent, shares)
                        .isLessThanOrEqualTo(heapMib << 20);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"64, 0", "64, 1000", "256, 0", "256, 5000", "512, 10000"})
    void ownerThatFillsAllBudgetsStaysWithinTheParentsAndLeavesMemoryInEach(
            long heapMib, int replicas) {
        var limits = MemoryLimits.of(heapMib << 20, 30);
        var node = limits.createBudgets(MESSAGE_BYTES, new ResourceUsageRegistry());
        node.onReplicaCount().accept(replicas);
        var onHeap =
                List.of(
                        node.subscriptions(),
                        node.fetchSessions(),
                        node.consumeStreams(),
                        node.slowRequests(),
                        node.received().connections(),
                        node.clients().produce(),
                        node.clients().requests(),
                        node.nodes().produce(),
                        node.nodes().requests());
        var offHeap =
                List.of(
                        node.received().windows(),
                        node.received().messages(),
                        node.received().buffers());
        var tenant = ResourceOwner.user("tenant");

        for (var budget : Stream.concat(onHeap.stream(), offHeap.stream()).toList()) {
            boolean isAdmitted = true;
            while (isAdmitted) {
                isAdmitted = budget.forOwner(tenant).tryAcquireAhead(16 << 10);
            }
        }

        assertThat(onHeap.stream().mapToLong(MemoryBudget::usedBytes).sum())
                .isLessThan(limits.heapShares().get(Share.PARENT) - limits.replicaBytes(replicas));
        assertThat(offHeap.stream().mapToLong(MemoryBudget::usedBytes).sum())
                .isLessThan(limits.directShares().get(Share.PARENT));
        assertThat(onHeap)
                .allMatch(
                        budget ->
                                budget.forOwner(ResourceOwner.user("other"))
                                        .tryAcquireWithinShare(16 << 10));
    }

    @ParameterizedTest
    @CsvSource({"56, 30", "56, 50", "227, 10", "455, 30", "455, 50"})
    void fullRegistryBesideTheMostReplicasTakesItsShortfallFromReplication(
            long heapMib, int percent) {
        var limits = MemoryLimits.of(heapMib << 20, percent);
        var node = limits.createBudgets(MESSAGE_BYTES, new ResourceUsageRegistry());
        var lanes = limits.createLaneBudgets(node.heap()).values();
        // The largest state and the smallest cache.
        long schemaBytes = limits.heapBytes() / 16 + limits.heapBytes() / 128;

        new HeapReservation(node.heap()).resize(schemaBytes);
        node.onReplicaCount().accept(limits.maxReplicas());

        long usedBytes =
                schemaBytes
                        + limits.replicaBytes(limits.maxReplicas())
                        + node.heap().unreservedBytes()
                        + lanes.stream().mapToLong(MemoryLimitsTest::fill).sum();
        var shares = limits.heapShares();
        assertThat(shares.get(Share.PARENT) + shares.get(Share.REPLICATION) - usedBytes)
                .isBetween(0L, 5L * REQUEST_BYTES);
    }

    @Test
    void replicationContinuesDuringAnyShortfallAndRegainsItsMemory() {
        var limits = MemoryLimits.of(256 << 20, 30);
        var heap = limits.createBudgets(MESSAGE_BYTES, new ResourceUsageRegistry()).heap();
        var lane = limits.createLaneBudgets(heap).get(ReplicationLane.IN_SYNC);
        long fullBytes = lane.limitBytes();
        var isAdmitted = new AtomicBoolean();
        assertThat(lane.tryAcquire(fullBytes)).isTrue();
        assertThat(lane.acquire(fullBytes, () -> isAdmitted.set(true))).isEqualTo(Admission.QUEUED);

        var reservation = new HeapReservation(heap);
        reservation.resize(limits.heapBytes());
        lane.release(fullBytes);

        assertThat(lane.limitBytes()).isEqualTo(fullBytes / 4);
        assertThat(isAdmitted).isTrue();
        reservation.resize(0);
        assertThat(lane.limitBytes()).isEqualTo(fullBytes);
    }

    @Test
    void shareOfGroupsHoldsAllPartitionsWhenTheyAreFull() {
        long limitBytes = MemoryLimits.forGroups().forPartition(0).limitBytes();
        int partitions = GroupCoordinator.OFFSETS_TOPIC.partitionCount();

        var shares = MemoryLimits.of(Runtime.getRuntime().maxMemory(), 30).heapShares();

        assertThat(shares.get(Share.GROUPS))
                .isGreaterThanOrEqualTo(partitions * (limitBytes + limitBytes / 4));
    }

    /// With `-Xmx512m`, the JVM reports a usable heap of at least 455 MiB.
    @ParameterizedTest
    @ValueSource(longs = {56, 227, 256, 455, 65_536})
    void allReplicasThatANodeAcceptsFitIntoTheParent(long heapMib) {
        var limits = MemoryLimits.of(heapMib << 20, 30);

        assertThat(limits.replicaBytes(limits.maxReplicas()))
                .isEqualTo((long) limits.maxReplicas() * TopicMemory.REPLICA_BYTES)
                .isLessThan(limits.heapShares().get(Share.PARENT));
        assertThat(limits.maxReplicas() >= 10_100).isEqualTo(heapMib >= 455);
        assertThat(limits.maxRequestBytes() == 33 << 20).isEqualTo(heapMib >= 455);
    }

    /// With `-Xmx2g`, the JVM reports a usable heap of at least 1,820 MiB.
    @Test
    void replicaLimitGrowsWithTheHeap() {
        assertThat(MemoryLimits.of(1_820L << 20, 30).maxReplicas()).isGreaterThan(38_000);
    }

    @Test
    void oneUserHasMemoryForTenThousandConnectionsWithTheDefaultHeap() {
        var limits = MemoryLimits.of(455L << 20, 30);
        var node = limits.createBudgets(MESSAGE_BYTES, new ResourceUsageRegistry());
        var connections = node.received().connections().forOwner(ResourceOwner.user("tenant"));

        assertThat(limits.defaultMaxConnections() * 4 / 5).isGreaterThanOrEqualTo(10_000);
        for (int i = 0; i < 10_000; i++) {
            assertThat(connections.tryAcquireWithinShare(ConnectionAdmission.CONNECTION_BYTES))
                    .isTrue();
        }
    }

    private static List<MemoryBudget> budgets(MemoryLimits shares) {
        var budgets = new ArrayList<MemoryBudget>();
        var node = shares.createBudgets(MESSAGE_BYTES, new ResourceUsageRegistry());
        budgets.add(node.clients().produce());
        budgets.add(node.nodes().produce());
        budgets.addAll(shares.createLaneBudgets(node.heap()).values());
        return budgets;
    }

    /// Acquires memory until a request is rejected, and returns the bytes that were admitted or
    /// queued.
    private static long fill(MemoryBudget budget) {
        long taken = 0;
        while (budget.acquire(REQUEST_BYTES, () -> {}) != Admission.REJECTED) {
            taken += REQUEST_BYTES;
        }
        return taken;
    }
}

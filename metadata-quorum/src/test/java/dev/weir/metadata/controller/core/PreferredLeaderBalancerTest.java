// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.context;
import static dev.weir.metadata.controller.core.ControllerFixtures.live;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeSet;

/// Tests the periodic transfer of leadership to preferred replicas, and draining a broker's
/// leaderships.
class PreferredLeaderBalancerTest {

    private static final long INTERVAL_MS = 300_000;

    private final PreferredLeaderBalancer balancer = new PreferredLeaderBalancer();

    /// The periodic leader check stalls the controller of a large, balanced cluster for a second:
    /// <https://github.com/redpanda-data/redpanda/issues/4172>
    @Test
    void checkOfABalancedClusterReadsNoPartition() {
        var balanced =
                ControllerFixtures.withPartition(
                        ControllerFixtures.live(3),
                        ControllerFixtures.partition(3, List.of(1, 2, 3), List.of()));
        var topics = balanced.topics();
        var unreadable =
                new TopicsImage(
                        null,
                        topics.idByName(),
                        1,
                        topics.reassigning(),
                        topics.degraded(),
                        topics.counts(),
                        topics.tombstones());

        assertThat(
                        new PreferredLeaderBalancer()
                                .tick(allLive(balanced.withTopics(unreadable)), Long.MAX_VALUE))
                .isEmpty();
    }

    @Test
    void restoresPreferredLeadersOncePerInterval() {
        var image = partitions(3, 2);
        balancer.start(0);

        assertThat(balancer.tick(allLive(image), INTERVAL_MS - 1)).isEmpty();
        var transfers = balancer.tick(allLive(image), INTERVAL_MS);

        assertThat(transfers)
                .hasSize(2)
                .allSatisfy(transfer -> assertThat(leader(transfer)).isEqualTo(1));
        assertThat(balancer.tick(allLive(image), INTERVAL_MS + 1)).isEmpty();
        assertThat(balancer.tick(allLive(image.with(transfers)), 2 * INTERVAL_MS)).isEmpty();
    }

    @Test
    void toleratesImbalanceBelowThreshold() {
        assertThat(balancer.tick(allLive(partitions(10, 1)), INTERVAL_MS)).isEmpty();
        assertThat(balancer.tick(allLive(partitions(9, 1)), 2 * INTERVAL_MS)).hasSize(1);
    }

    @Test
    void skipsDisconnectedUnfitAndDrainedBrokers() {
        var image = partitions(1, 1);

        assertThat(balancer.tick(context(image, 2), INTERVAL_MS)).isEmpty();
        var stuck =
                new DecisionContext(
                        image,
                        allLive(image).connectedBrokers(),
                        new TreeSet<>(List.of(1)),
                        new ReportedLogEnds(),
                        new FaultyReplicaTracker(),
                        0,
                        ControllerSettings.DEFAULT,
                        allLive(image).configValidator());
        assertThat(balancer.tick(stuck, 2 * INTERVAL_MS)).isEmpty();
        var drained =
                image.with(
                        List.of(new ConfigSet(new ConfigScope.Broker(1), "leader.drain", "true")));
        assertThat(balancer.tick(allLive(drained), 3 * INTERVAL_MS)).isEmpty();
        assertThat(balancer.tick(allLive(image), 4 * INTERVAL_MS)).hasSize(1);
    }

    @Test
    void readsIntervalAndThresholdFromClusterConfig() {
        var scope = new ConfigScope.Cluster();
        var image =
                partitions(2, 1)
                        .with(
                                List.of(
                                        new ConfigSet(
                                                scope,
                                                "leader.imbalance.check.interval.seconds",
                                                "1"),
                                        new ConfigSet(
                                                scope,
                                                "leader.imbalance.per.broker.percentage",
                                                "50")));

        assertThat(balancer.tick(allLive(image), 1_000)).isEmpty();
        var narrower =
                image.with(
                        List.of(
                                new ConfigSet(
                                        scope, "leader.imbalance.per.broker.percentage", "49")));
        assertThat(balancer.tick(allLive(narrower), 1_999)).isEmpty();
        assertThat(balancer.tick(allLive(narrower), 2_000)).hasSize(1);
    }

    @Test
    void limitsTransfersPerBatch() {
        var count = ControllerMaintenance.MAX_RECORDS + 1;
        var image = partitions(count, count);

        var first = balancer.tick(allLive(image), INTERVAL_MS);
        var second = balancer.tick(allLive(image.with(first)), INTERVAL_MS + 100);

        assertThat(first).hasSize(ControllerMaintenance.MAX_RECORDS);
        // The one remaining partition is below the imbalance threshold.
        assertThat(second).isEmpty();
    }

    @Test
    void drainedBrokerLosesLeadershipsToFitMembers() {
        var image = partitions(1, 0);
        var drained =
                image.with(
                        List.of(new ConfigSet(new ConfigScope.Broker(1), "leader.drain", "true")));

        var transfers = ControllerMaintenance.reconcilePartitions(allLive(drained), 10);

        assertThat(transfers)
                .singleElement()
                .satisfies(transfer -> assertThat(leader(transfer)).isEqualTo(2));
        assertThat(ControllerMaintenance.reconcilePartitions(context(drained, 1), 10)).isEmpty();
    }

    /// Returns `count` partitions with replicas 1, 2 and 3. Node 2 leads the first `elsewhere` of
    /// them, and node 1 the rest.
    private static ClusterImage partitions(int count, int elsewhere) {
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(TOPIC, "orders"));
        for (var i = 0; i < count; i++) {
            records.add(
                    new PartitionCreated(
                            TOPIC,
                            i,
                            partition(
                                    3,
                                    List.of(1, 2, 3),
                                    List.of(),
                                    List.of(),
                                    OptionalInt.of(i < elsewhere ? 2 : 1))));
        }
        return live(3).with(records);
    }

    private static int leader(MetadataRecord transfer) {
        return ((PartitionChanged) transfer).leader().orElseThrow();
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.loss;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.metadata.AppliedOffsetTracker;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.model.SalvageOutcome;
import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.salvage.IntactOffsetsSummary;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.Attributed;
import dev.weir.metadata.controller.core.ControllerCommand.ElectLeaders;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.ReplicaSalvage;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;

/// Tests the order of the steps that rebuild a partition from damaged replicas (a salvage) on node
/// 1, including the case that the partition gets a leader before the salvage has elected one.
class SalvageServiceTest {

    private static final UUID TOPIC = new UUID(1, 1);

    private final List<String> steps = new ArrayList<>();

    @Test
    void salvageFailsIfAnotherReplicaBecameLeaderFirst() {
        assertThatThrownBy(salvageOvertakenBy(2)::join)
                .cause()
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("node 1 rebuilt its log but was not elected");
    }

    @Test
    void salvageSucceedsIfRebuiltReplicaBecameLeaderFirst() {
        assertThat(salvageOvertakenBy(1).join().plan().nodeId()).isEqualTo(1);
    }

    @Test
    void lossIsRecordedBeforeTheLogIsRebuilt() {
        var level =
                new FeatureLevelSet(
                        FeatureLevelSet.WEIR_VERSION, FeatureLevels.MAX_WEIR_VERSION_LEVEL);
        var cluster =
                new StubMetadataSource(imageLedBy(OptionalInt.empty()).with(List.of(level))) {
                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        var election = (ElectLeaders) ((Attributed) command).command();
                        steps.add(election.kind().name());
                        return CompletableFuture.completedStage(
                                new CommandOutcome.Committed(
                                        new CommandResult.LeadersElected(election.partitions()),
                                        0));
                    }
                };

        assertThat(salvage(cluster).join().plan().nodeId()).isEqualTo(1);

        assertThat(steps).containsExactly("BEFORE_SALVAGE", "rebuild in epoch 1", "UNCLEAN");
    }

    private CompletableFuture<SalvageOutcome> salvageOvertakenBy(int leader) {
        return salvage(new Cluster(leader));
    }

    private CompletableFuture<SalvageOutcome> salvage(StubMetadataSource cluster) {
        return new SalvageService(
                        1,
                        new AccessControl(Authorizer.ALLOW_ALL),
                        new CommandSubmitter(cluster, new AppliedOffsetTracker()),
                        new PeerClient(PeerChannels.NONE),
                        _ -> Optional.of(new CorruptReplica()))
                .salvage(
                        new RequestedPartition(new RequestedTopic.ById(TOPIC), 0),
                        true,
                        true,
                        TestCallers.ANONYMOUS)
                .toCompletableFuture();
    }

    private static ClusterImage imageLedBy(OptionalInt leader) {
        var directories = List.of(new UUID(9, 1), new UUID(9, 2));
        var endpoint = new Endpoint("localhost", 1);
        var registration =
                new BrokerRegistration(
                        1,
                        new UUID(5, 1),
                        1,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        directories.subList(0, 1),
                        1,
                        1);
        var state = PartitionState.builder(List.of(1, 2), directories).leader(leader).build();
        return ClusterImage.EMPTY.with(
                List.of(
                        new BrokerRegistered(registration),
                        new BrokerUnfenced(1, 1),
                        new TopicCreated(TOPIC, "t"),
                        new PartitionCreated(TOPIC, 0, state)));
    }

    private final class CorruptReplica implements ReplicaSalvage {
        @Override
        public CompletableFuture<Boolean> isCorrupt() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> takeOffline(int leaderEpoch) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Scan> scan() {
            var log =
                    new IntactOffsetsSummary(
                            "t-0",
                            0,
                            9,
                            LeaderEpochHistory.empty(),
                            List.of(new OffsetRange(3, 9)));
            return CompletableFuture.completedFuture(new Scan(true, List.of(log)));
        }

        @Override
        public CompletableFuture<ByteBuffer> read(String directory, OffsetRange range) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<ByteBuffer> readStored(long offset, int maxBytes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> rebuild(
                int leaderEpoch, SalvagePlan plan, IntFunction<ReplicaSalvage> replicas) {
            steps.add("rebuild in epoch " + leaderEpoch);
            return CompletableFuture.completedFuture(null);
        }
    }

    /// Elects a leader just before the salvage's election, which then changes nothing.
    private static final class Cluster extends StubMetadataSource {

        private final int leader;

        Cluster(int leader) {
            super(imageLedBy(OptionalInt.empty()));
            this.leader = leader;
        }

        @Override
        public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
            var election = (ElectLeaders) ((Attributed) command).command();
            var changed = new TreeSet<>(election.partitions());
            if (election.kind() == ControllerCommand.ElectionKind.UNCLEAN) {
                setImage(imageLedBy(OptionalInt.of(leader)));
                changed.clear();
            }
            return CompletableFuture.completedStage(
                    new CommandOutcome.Committed(new CommandResult.LeadersElected(changed), 0));
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.AttachRemoteLog;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.CommitRemoteLog;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.RemoveTombstones;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.StartDeleteDelay;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests the controller's rules for remote logs, tombstones and the settings of tiered storage.
class TieringDecisionsTest {

    private static final ConfigScope CLUSTER = new ConfigScope.Cluster();
    private static final ConfigScope ORDERS = new ConfigScope.Topic(TOPIC);
    private static final String ENABLE = "remote.storage.enable=true";
    private static final String DISABLE =
            "remote.storage.enable=false remote.log.delete.on.disable=true";

    private ClusterImage image =
            withPartition(ControllerFixtures.live(3), partition(3, List.of(1, 2, 3), List.of()));
    private final int epoch = p0(image).leaderEpoch();

    @BeforeEach
    void enableTiering() {
        image = image.with(List.of(new ConfigSet(CLUSTER, TopicDefaults.AWAITED_NODES, "")));
        apply(set(CLUSTER, "remote.storage.url=s3://bucket/a"));
        apply(set(ORDERS, ENABLE));
    }

    @Test
    void fullLeaderKeepsUploadingWhileTheOtherReplicasWereRecentlyFull() {
        var context = ControllerFixtures.context(image, 1, 2, 3);
        report(context, 1, 1, Map.of(P0, ReplicaFault.FULL));
        for (int node : List.of(2, 3)) {
            assertThat(electedLeader(context)).isNotEqualTo(1);
            report(context, node, 1, Map.of(P0, ReplicaFault.FULL));
            report(context, node, 2, Map.of());
        }

        assertThat(context.faults().tick(image, FullDiskBackoff.INITIAL_MS - 1)).isEmpty();
        assertThat(electedLeader(context)).isOne();
        apply(set(ORDERS, DISABLE));
        assertThat(electedLeader(context.with(image))).as("without tiering").isNotEqualTo(1);

        assertThat(context.faults().tick(context.image(), FullDiskBackoff.INITIAL_MS)).contains(P0);
        assertThat(electedLeader(context)).isNotEqualTo(1);
    }

    /// Each write finds the leader full, the others rejoin at once, and the balancer always runs.
    @ParameterizedTest
    @ValueSource(longs = {10_000, 200_000})
    void uploadOfAnHourCompletesAlthoughAllDisksAreFull(long writeIntervalMs) {
        var context = ControllerFixtures.context(image, 1, 2, 3);
        long nowMs = 0;
        for (long electedMs = 0; nowMs - electedMs < 3_600_000; nowMs += writeIntervalMs) {
            assertThat(nowMs).isLessThan(5 * 3_600_000);
            var _ = context.faults().tick(image, nowMs);
            var state = p0(image);
            int leader = state.leader().orElseThrow();
            report(context, leader, nowMs + 1, Map.of(P0, ReplicaFault.FULL));
            int next = electedLeader(context);
            report(context, leader, nowMs + 2, Map.of());
            if (next == leader && RequestedElection.preferred(P0, state, context).isPresent()) {
                next = 1;
            }
            if (next != leader) {
                electedMs = nowMs;
                var changed =
                        PartitionTransitions.asSingleChange(
                                state,
                                PartitionTransitions.withLeader(state, OptionalInt.of(next)));
                image = image.with(List.of(PartitionChanged.to(TOPIC, 0, changed)));
                context = context.with(image);
            }
        }

        assertThat(context.faults().tick(image, nowMs)).isEmpty();
        image = image.with(List.of(new RemoteLogChanged(TOPIC, 0, log(1, 10))));
        assertThat(context.faults().tick(image, nowMs)).as("after the upload").contains(P0);
    }

    private static void report(
            DecisionContext context,
            int node,
            long number,
            Map<TopicIdPartition, ReplicaFault> faults) {
        context.faults()
                .backoff()
                .onReport(ControllerFixtures.incarnation(node), faults, context.image());
        context.faults()
                .put(
                        new ControllerCommand.ReportFaultyReplicas(
                                node,
                                ControllerFixtures.incarnation(node),
                                number,
                                new TreeMap<>(faults)));
    }

    private static int electedLeader(DecisionContext context) {
        return PartitionLeaderElector.targetState(P0, p0(context.image()), context)
                .leader()
                .orElseThrow();
    }

    @Test
    void commitChangesOnlyThePointerAndCanBeRepeated() {
        var before = p0(image);

        assertThat(commit(1, epoch, 0, log(1, 10))).isEmpty();
        assertThat(commit(1, epoch, 0, log(1, 10))).isEmpty();

        assertThat(p0(image)).isEqualTo(before.toBuilder().remoteLog(log(1, 10)).build());
    }

    @Test
    void commitNeedsTheLeaderItsEpochTheVersionAndNoLowerEnd() {
        commit(1, epoch, 0, log(1, 10));

        assertThat(commit(2, epoch, 1, log(2, 20))).contains(Code.FENCED_LEADER_EPOCH);
        assertThat(commit(1, epoch + 1, 1, log(2, 20))).contains(Code.FENCED_LEADER_EPOCH);
        assertThat(commit(1, epoch, 0, log(2, 20))).contains(Code.STALE_PARTITION_EPOCH);
        assertThat(commit(1, epoch, 1, log(2, 9))).contains(Code.STALE_PARTITION_EPOCH);
        assertThat(p0(image).remoteLog()).isEqualTo(log(1, 10));
    }

    @Test
    void emptyLogCanContinueAtALowerOffset() {
        commit(1, epoch, 0, log(1, 10));

        assertThat(commit(1, epoch, 1, RemoteLogState.empty(2))).isEmpty();
        assertThat(commit(1, epoch, 2, log(3, 5))).isEmpty();
        assertThat(p0(image).leaderEpoch()).isEqualTo(epoch);
    }

    @Test
    void adoptionStartsALeaderEpoch() {
        assertThat(commit(1, epoch, 0, log(9, 10))).isEmpty();

        assertThat(p0(image).leaderEpoch()).isEqualTo(epoch + 1);
    }

    @Test
    void attachRaisesTheEpochOnce() {
        apply(attach(0, 500));
        apply(attach(0, 500));

        assertThat(p0(image).leaderEpoch()).isEqualTo(501);
    }

    @Test
    void attachRefusesExtremeNumbersAndExistingRecords() {
        assertThat(error(attach(0, Integer.MAX_VALUE))).contains("too high");

        commit(1, epoch, 0, log(1, 10));

        assertThat(error(attach(1, 1))).contains("already has uploaded records");
    }

    @Test
    void disablingCoversTheUploadInProgressButNoLaterOne() {
        commit(1, epoch, 0, log(1, 10));
        assertThat(error(set(ORDERS, "remote.storage.enable")))
                .contains("remote.log.delete.on.disable");

        apply(set(ORDERS, DISABLE));
        assertThat(commit(1, epoch, 2, log(3, 20))).contains(Code.INVALID_CONFIG);
        apply(set(ORDERS, ENABLE));
        apply(
                new ControllerCommand.AlterTopic(
                        new ControllerCommand.TopicRef.ById(TOPIC),
                        OptionalInt.of(2),
                        new TreeMap<>(),
                        false,
                        List.of()));

        assertThat(commit(1, epoch, 1, log(2, 20))).contains(Code.STALE_PARTITION_EPOCH);
        assertThat(tombstones()).extracting(RemoteLogTombstone::maxVersion).containsExactly(2L);
        assertThat(image.topics().topic(TOPIC).orElseThrow().partitions())
                .extracting(PartitionState::remoteLog)
                .containsOnly(RemoteLogState.empty(2));
    }

    @Test
    void purgeOfAnEarlierTombstoneKeepsTheCurrentOne() {
        apply(set(ORDERS, DISABLE));
        var earlier = tombstones();
        deleteTopic();

        apply(new StartDeleteDelay(earlier, 5));
        apply(new RemoveTombstones(earlier));

        assertThat(tombstones())
                .singleElement()
                .matches(
                        each ->
                                !each.isStarted()
                                        && each.maxVersion() == RemoteLogTombstone.ALL_VERSIONS);
    }

    /// Tiered storage is turned off for the cluster while topics use it:
    /// <https://github.com/apache/kafka/pull/14161>
    @Test
    void locationIsFixedUntilTheLastTombstoneIsRemoved() {
        assertThat(error(set(CLUSTER, "remote.storage.url"))).contains("orders");
        deleteTopic();
        assertThat(error(set(CLUSTER, "remote.storage.url=s3://other"))).contains("await deletion");
        assertThat(image.topics().counts().configBytes().total()).isPositive();

        apply(new StartDeleteDelay(tombstones(), 5));
        assertThat(tombstones().getFirst().delayStartMs()).isEqualTo(5);
        apply(new RemoveTombstones(tombstones()));

        apply(set(CLUSTER, "remote.storage.url=s3://other"));
        assertThat(image.topics().counts().configBytes().total()).isZero();
    }

    @Test
    void operatorCanGiveUpAnUnreachableBucket() {
        apply(set(ORDERS, DISABLE));

        apply(set(CLUSTER, "remote.log.delete.delay.ms=-1 remote.storage.url"));

        assertThat(tombstones()).isEmpty();
        assertThat(error(set(ORDERS, ENABLE))).contains("set remote.storage.url");
    }

    /// Uploads are disabled while the local retention is shorter than the total one:
    /// <https://github.com/apache/kafka/pull/16765>
    @ParameterizedTest
    @ValueSource(
            strings = {
                "cleanup.policy=compact",
                "cleanup.policy=delete,compact",
                "local.retention.ms=-1",
                "local.retention.bytes=11 retention.bytes=10",
                "local.retention.ms=1 remote.log.copy.disable=true"
            })
    void conflictingValuesAreRefusedOnlyForATieredTopic(String values) {
        var key = values.substring(0, values.indexOf('='));
        assertThat(error(set(ORDERS, values))).contains(key);

        apply(set(ORDERS, DISABLE));
        apply(set(ORDERS, values));

        assertThat(error(set(ORDERS, ENABLE))).contains(key);
        assertThat(settings().localRetentionMs()).isEqualTo(settings().retentionMs());
    }

    @Test
    void laterDefaultsNeitherCompactNorBlockATieredTopic() {
        apply(set(ORDERS, "local.retention.ms=5000"));

        apply(set(CLUSTER, "cleanup.policy=compact,delete retention.ms=1000"));
        apply(set(ORDERS, "segment.ms=1000"));

        assertThat(resolver().forTopic(ConfigKeys.CLEANUP_POLICY, TOPIC, 3).value())
                .isEqualTo("delete");
        assertThat(settings().localRetentionMs()).isEqualTo(1_000);
        apply(set(ORDERS, DISABLE));
        assertThat(error(set(ORDERS, ENABLE))).contains("cleanup.policy");
    }

    /// A tiered topic has an empty `cleanup.policy`: <https://github.com/apache/kafka/pull/20334>
    @Test
    void emptyCleanupPolicyKeepsAllRecordsAndStillFreesTheDisks() {
        apply(set(ORDERS, "cleanup.policy= local.retention.ms=5000"));

        assertThat(settings()).isEqualTo(new TopicTieringConfig(true, false, -1, -1, 5_000, -1));
    }

    @Test
    void internalTopicCannotBeTiered() {
        var id = new UUID(7, 7);
        image = image.with(List.of(new TopicCreated(id, TopicNameValidator.AUDIT_TOPIC)));

        assertThat(error(set(new ConfigScope.Topic(id), ENABLE))).contains("internal topic");
    }

    @Test
    void addressingAndEncryptionWaitUntilNoNodeWouldIgnoreThem() {
        for (var key : List.of("addressing.style", "sse", "sse.kms.key.id")) {
            var name = "remote.storage." + key;

            assertThat(
                            FeatureGate.requireForConfig(
                                    atLevel(FeatureLevels.MIN_WEIR_VERSION_LEVEL), name))
                    .isPresent();
            assertThat(FeatureGate.requireForConfig(atLevel(FeatureLevels.LEVEL_14), name))
                    .isEmpty();
        }
    }

    private static ClusterImage atLevel(int level) {
        return ClusterImage.EMPTY.with(
                List.of(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, level)));
    }

    private RemoteLogState log(long version, long endOffset) {
        return new RemoteLogState(version, epoch, 42, 0, endOffset, epoch, 100, -1);
    }

    private AttachRemoteLog attach(long expectedVersion, int lastEpoch) {
        var restored = new RemoteLogState(1L << 32, 0, 42, 0, 99, lastEpoch, 100, -1);
        return new AttachRemoteLog(new RemoteLogCommit(P0, epoch, expectedVersion, restored));
    }

    private Optional<Code> commit(
            int nodeId, int leaderEpoch, long expectedVersion, RemoteLogState next) {
        var commits = List.of(new RemoteLogCommit(P0, leaderEpoch, expectedVersion, next));
        var result = (CommandResult.ItemResults) apply(new CommitRemoteLog(nodeId, commits));
        return result.rejections().getFirst().map(CommandRejection::code);
    }

    private void deleteTopic() {
        apply(new ControllerCommand.DeleteTopic(new ControllerCommand.TopicRef.ById(TOPIC)));
    }

    private List<RemoteLogTombstone> tombstones() {
        return List.copyOf(image.topics().tombstones().values());
    }

    private ConfigResolver resolver() {
        return new ConfigResolver(image, 1, Map.of());
    }

    private TopicTieringConfig settings() {
        return TopicTieringConfig.of(resolver(), TOPIC);
    }

    /// @param values `KEY=VALUE` to set a key and `KEY` to remove it, separated by spaces
    private static ControllerCommand set(ConfigScope scope, String values) {
        var changes = new TreeMap<String, Optional<String>>();
        for (var value : values.split(" ", -1)) {
            var parts = value.split("=", 2);
            changes.put(parts[0], Stream.of(parts).skip(1).findFirst());
        }
        return new ControllerCommand.AlterConfigs(
                new ControllerCommand.ConfigTarget.OfScope(scope), changes, false);
    }

    private CommandResult apply(ControllerCommand command) {
        var decision = accepted(CommandDispatcher.decide(command, allLive(image)));
        image = image.with(decision.records());
        return decision.result();
    }

    private String error(ControllerCommand command) {
        var decision = CommandDispatcher.decide(command, allLive(image));
        assertThat(decision).isInstanceOf(ControllerDecision.Reject.class);
        return ((ControllerDecision.Reject) decision).rejection().message();
    }
}

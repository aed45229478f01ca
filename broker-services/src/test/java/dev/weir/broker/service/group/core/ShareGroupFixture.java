// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.broker.service.group.wire.GroupStateRecordCodec;
import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.replication.LogTail;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/// Drives a share group in a real [GroupCoordinatorShard]. It acts as the leader of the topic `t`,
/// whose partitions all have the same records, and as the nodes that hold the sessions.
final class ShareGroupFixture {

    static final TopicIdPartition PARTITION = GroupFixture.partition("t", 0);
    static final UUID NODE = new UUID(1, 1);
    static final int LOCK_MS = 30_000;
    private static final int BATCH_RECORDS = 50;

    final GroupFixture coordinator = new GroupFixture();

    /// The key hash of the record at each offset.
    final List<Long> keys = new ArrayList<>();

    final List<ShareTask.CopyDeadLetters> copies = new ArrayList<>();

    final List<ShareTask.ReportLoss> lossReports = new ArrayList<>();

    /// The scans that have no outcome yet.
    final Map<TopicIdPartition, ShareTask.Scan> scans = new TreeMap<>();

    long logStartOffset;
    boolean answersScans = true;

    /// Whether the coordinator learns of an election only through [#announceLeader].
    boolean delaysElections;

    private LeaderEpochHistory epochs = LeaderEpochHistory.empty().assign(0, 0);
    private int leaderEpoch;
    private int partitionEpoch;
    private int uncleanEpoch;
    private int seenEffects;
    private long sessionCount;

    /// Sends the polls of one session.
    final class Session {
        final ShareSessionId id;
        String memberId = "m";
        long sequence;
        long receivedSequence;
        List<TopicIdPartition> abandoned = List.of();
        Optional<ShareSessionId> predecessor = Optional.empty();

        private Session(UUID node, boolean isKafka) {
            id = new ShareSessionId(node, ++sessionCount, isKafka);
        }

        ShareResult.Polled poll(
                ShareDemand demand, boolean isLast, Acknowledgement... acknowledgements) {
            return poll(
                    demand,
                    isLast ? Optional.of(SessionEnd.FAILED) : Optional.empty(),
                    acknowledgements);
        }

        private ShareResult.Polled poll(
                ShareDemand demand, Optional<SessionEnd> end, Acknowledgement... acknowledgements) {
            sequence++;
            var poll =
                    new ShareEvent.Poll(
                            id,
                            memberId,
                            sequence,
                            receivedSequence,
                            List.of(acknowledgements),
                            new TreeSet<>(abandoned),
                            demand,
                            predecessor,
                            end);
            receivedSequence = sequence;
            return (ShareResult.Polled) call(poll);
        }

        /// Lets the group read ahead, and then acquires records.
        List<AcquiredRange> acquire(int maxRecords) {
            call(new ShareEvent.Await(id, demand(maxRecords, false), 0));
            return poll(demand(maxRecords, false), false).acquired().stream()
                    .flatMap(each -> each.ranges().stream())
                    .toList();
        }

        boolean tryAcknowledge(Acknowledgement.Type type, long first, long last) {
            return poll(ShareDemand.NONE, false, Acknowledgement.of(PARTITION, first, last, type))
                    .refused()
                    .isEmpty();
        }

        void acknowledge(Acknowledgement.Type type, long first, long last) {
            assertThat(tryAcknowledge(type, first, last)).as("%s of %d", type, first).isTrue();
        }

        /// Starts to wait for one record, and returns the id of the call.
        long await() {
            return send(new ShareEvent.Await(id, demand(1, false), ShareLimits.MAX_WAIT_MS));
        }

        /// Ends the session as a crash of its worker does.
        void close() {
            end(SessionEnd.FAILED);
        }

        void end(SessionEnd cause) {
            poll(ShareDemand.NONE, Optional.of(cause));
        }
    }

    ShareGroupFixture() {
        coordinator.addNode(1, NODE);
        apply(new TopicCreated(PARTITION.topicId(), "t"), newPartition(0));
        coordinator.createTopic("__consumer_offsets", 1);
        call(heartbeat(0));
    }

    static PartitionCreated newPartition(int number) {
        var state =
                PartitionState.builder(List.of(1), List.of(new UUID(0, 1)))
                        .isr(List.of(1))
                        .leader(OptionalInt.of(1))
                        .build();
        return new PartitionCreated(PARTITION.topicId(), number, state);
    }

    static ShareEvent heartbeat(int epoch) {
        return heartbeat("m", epoch);
    }

    static ShareEvent heartbeat(String memberId, int epoch) {
        return new ShareEvent.Heartbeat(
                memberId,
                epoch,
                "client",
                "host",
                "rack",
                Optional.of(new TreeSet<>(List.of("t", "absent"))));
    }

    static ShareDemand demand(int maxRecords, boolean completesBatch) {
        return new ShareDemand(
                new TreeSet<>(List.of(PARTITION.topicId())),
                new TreeSet<>(),
                maxRecords,
                Integer.MAX_VALUE,
                completesBatch);
    }

    Session grpcSession() {
        return grpcSessionOn(NODE);
    }

    Session grpcSessionOn(UUID node) {
        return new Session(node, false);
    }

    Session kafkaSession() {
        return new Session(NODE, true);
    }

    /// Appends records whose keys repeat after `keyCount` offsets.
    void append(int count, int keyCount) {
        epochs = epochs.assign(leaderEpoch, keys.size());
        for (int i = 0; i < count; i++) {
            keys.add(1L + keys.size() % keyCount);
        }
        runTasks();
    }

    void configure(String key, Object value) {
        apply(new ConfigSet(new ConfigScope.Group(GroupFixture.GROUP), key, value.toString()));
    }

    /// Elects a leader that has the records below `commonOffset`, followed by `ownRecords` others
    /// of the same leader epoch.
    void electUncleanly(int commonOffset, int ownRecords) {
        uncleanEpoch = leaderEpoch + 1;
        electUnnoticed(commonOffset, ownRecords);
    }

    /// Like [#electUncleanly], but the metadata shows a clean election.
    void electUnnoticed(int commonOffset, int ownRecords) {
        keys.subList(commonOffset, keys.size()).clear();
        keys.addAll(Collections.nCopies(ownRecords, 1L));
        epochs = epochs.truncateFromEnd(commonOffset);
        changeLeader();
    }

    /// Gives the first partition a second replica, which stays out of sync.
    void addLaggingReplica() {
        var state =
                PartitionState.builder(List.of(1, 2), List.of(new UUID(0, 1), new UUID(0, 2)))
                        .isr(List.of(1))
                        .leaderEpoch(leaderEpoch)
                        .partitionEpoch(++partitionEpoch)
                        .build();
        apply(new ReplicasChanged(PARTITION.topicId(), 0, state));
    }

    /// Does what the controller does for a [ShareTask.ReportLoss].
    void recordLoss() {
        uncleanEpoch = leaderEpoch + 1;
        changeLeader();
    }

    /// Removes an epoch from the leader's history, as in a copy of a log whose records of that
    /// epoch were all compacted.
    void forgetEpoch(int epoch) {
        epochs =
                new LeaderEpochHistory(
                        epochs.entries().stream()
                                .filter(each -> each.leaderEpoch() != epoch)
                                .toList());
    }

    /// Elects a coordinator that has only the first records of the group's log.
    void truncateState(int keptRecords) {
        changeStatePartition(1, 1);
        coordinator.log.subList(keptRecords, coordinator.log.size()).clear();
        failOver();
    }

    private void changeStatePartition(int epoch, int unclean) {
        var state =
                newPartition(0).state().toBuilder()
                        .leaderEpoch(epoch)
                        .partitionEpoch(1)
                        .uncleanEpoch(unclean)
                        .build();
        apply(PartitionChanged.to(GroupFixture.SHARD.topicId(), 0, state));
    }

    void acknowledgeLoss(TopicIdPartition id) {
        int epoch = coordinator.image.topics().partition(id).orElseThrow().uncleanEpoch();
        if (epoch > 0) {
            apply(new LossAcknowledged(id.topicId(), id.partition(), epoch));
        }
    }

    void recoverQuorum() {
        var old = coordinator.image;
        coordinator.image =
                new ClusterImage(
                        RecoveryEpoch.nextFirstOffset(old.offset()),
                        old.activation(),
                        old.features(),
                        old.topics(),
                        old.brokers(),
                        old.configs(),
                        old.security(),
                        old.nextProducerId());
        changeStatePartition(RecoveredLeaderEpochs.SKIPPED, 0);
        leaderEpoch += RecoveredLeaderEpochs.SKIPPED;
        changeLeader();
    }

    void changeLeader() {
        leaderEpoch++;
        if (!delaysElections) {
            announceLeader();
        }
    }

    void announceLeader() {
        var state =
                newPartition(0).state().toBuilder()
                        .leaderEpoch(leaderEpoch)
                        .partitionEpoch(++partitionEpoch)
                        .uncleanEpoch(uncleanEpoch)
                        .build();
        int count = coordinator.image.topics().topic("t").orElseThrow().partitions().size();
        apply(
                IntStream.range(0, count)
                        .mapToObj(number -> PartitionChanged.to(PARTITION.topicId(), number, state))
                        .toArray(MetadataRecord[]::new));
    }

    void apply(MetadataRecord... records) {
        coordinator.image = coordinator.image.with(List.of(records));
        coordinator.shard.onMetadataChanged(coordinator.image, coordinator.time());
        advance(0);
    }

    void advance(long ms) {
        coordinator.advanceTime(ms);
        runTasks();
    }

    /// Loads a new coordinator from the encoded form of the log.
    void failOver() {
        coordinator.log.replaceAll(ShareGroupFixture::roundTrip);
        coordinator.failOver();
        runTasks();
    }

    private static GroupStateRecord roundTrip(GroupStateRecord record) {
        var codec = new GroupStateRecordCodec();
        var value = codec.value(record, 0);
        try {
            var decoded =
                    codec.decode(
                                    ByteBuffer.wrap(codec.key(record)),
                                    value == null ? null : ByteBuffer.wrap(value))
                            .record();
            assertThat(decoded).isEqualTo(record);
            return decoded;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the id of the call.
    long send(ShareEvent event) {
        long callId = coordinator.nextCallId();
        coordinator.handle(new GroupEvent.Share(callId, event));
        runTasks();
        return callId;
    }

    ShareResult call(ShareEvent event) {
        return ((GroupEffect.ShareReply) coordinator.responseTo(send(event))).result();
    }

    GroupError errorOf(ShareEvent event) {
        return ((GroupEffect.StatusResponse) coordinator.responseTo(send(event)))
                .error()
                .orElseThrow();
    }

    ShareGroupSnapshot snapshot() {
        return ((ShareResult.Described) call(new ShareEvent.Describe())).group();
    }

    ShareGroupSnapshot.PartitionState state() {
        return snapshot().partitions().getFirst();
    }

    ShareResult.Inspected inspect(long offset) {
        return (ShareResult.Inspected) call(new ShareEvent.Inspect(PARTITION, offset));
    }

    private void runTasks() {
        while (seenEffects < coordinator.effects.size()) {
            if (coordinator.effects.get(seenEffects++)
                    instanceof GroupEffect.RunShareTask(var task)) {
                switch (task) {
                    case ShareTask.Scan scan -> scans.put(scan.query().partition(), scan);
                    case ShareTask.CopyDeadLetters copy -> copies.add(copy);
                    case ShareTask.ReportLoss report -> lossReports.add(report);
                }
            }
        }
        var due = scans.values().stream().filter(scan -> isDue(scan.query())).findFirst();
        if (answersScans && due.isPresent()) {
            var query = due.get().query();
            scans.remove(query.partition());
            send(new ShareEvent.Scanned(due.get(), scan(query)));
        }
    }

    private boolean isDue(ScanQuery query) {
        return query.maxWaitMs() == 0
                || query.leaderEpoch() != leaderEpoch
                || query.offset() != keys.size();
    }

    private EpochEnd endOfEpoch(int epoch) {
        return epochs.endOffsetFor(epoch, keys.size())
                .orElseGet(() -> new EpochEnd(epochs.latestEpoch().orElse(epoch), keys.size()));
    }

    private ScanOutcome scan(ScanQuery query) {
        var log = LogVersion.of(leaderEpoch, new LogTail(keys.size(), keys.size(), epochs));
        long commonEndOffset =
                query.log()
                        .commonEndOffset(leaderEpoch, logStartOffset, this::endOfEpoch, _ -> true);
        if (query.offset() > commonEndOffset) {
            return new ScanOutcome.Truncated(commonEndOffset, log);
        }
        boolean isLatest = query.start().orElse(null) instanceof OffsetQuery.Latest;
        int offset = isLatest ? keys.size() : (int) Math.max(query.offset(), logStartOffset);
        int limit = Math.min(keys.size(), offset + query.maxRecords());
        var runs = new ArrayList<ScanOutcome.Run>();
        while (offset < limit) {
            int end = Math.min(keys.size(), (offset / BATCH_RECORDS + 1) * BATCH_RECORDS);
            List<Long> hashes =
                    query.hashesKeys() ? List.copyOf(keys.subList(offset, end)) : List.of();
            runs.add(new ScanOutcome.Run(offset, end - offset, 10, true, hashes));
            offset = end;
        }
        return new ScanOutcome.Summary(runs, offset, logStartOffset, log);
    }
}

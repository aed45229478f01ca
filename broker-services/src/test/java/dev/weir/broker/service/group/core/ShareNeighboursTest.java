// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.ShareGroupFixture.NODE;
import static dev.weir.broker.service.group.core.ShareGroupFixture.PARTITION;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RELEASE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.common.config.ConfigScope;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.core.replication.LogTail;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.LongBinaryOperator;
import java.util.stream.LongStream;

/// Tests that the queues of one owner in one partition of `__consumer_offsets` do not starve each
/// other. A rate is the number of records in a fixed number of polls.
@Tag("long")
class ShareNeighboursTest {

    /// The limits for groups with the heap of `weir dev`, and with the default heap.
    private static final long DEV_LIMIT_BYTES = 1_600_000;

    private static final long DEFAULT_LIMIT_BYTES = 3_200_000;

    private static final int BACKLOG = 1_000_000;
    private static final long HOT_KEY = -1;
    private static final LongBinaryOperator DISTINCT_KEYS = (_, offset) -> offset + 1;

    enum Neighbour {
        STOPPED,
        STALLED,
        FEW_KEYS,
        HOT_KEY,
        BROKEN_HANDLER
    }

    @ParameterizedTest
    @EnumSource
    void queueKeepsItsRateBesideANeighbour(Neighbour kind) {
        long alone = new Shard(DEV_LIMIT_BYTES, 6).queue("billing").work(4, 500, 8);
        var shard = new Shard(DEV_LIMIT_BYTES, 6);
        var neighbour = shard.queue("shipping");
        switch (kind) {
            case STOPPED -> {
                neighbour.orderBy((_, offset) -> 1 + offset % 1_500).work(20, 500, 3);
                neighbour.stop();
            }
            case STALLED -> neighbour.work(1, 1, 4);
            case FEW_KEYS -> neighbour.orderBy((_, offset) -> 1 + offset % 10).work(4, 500, 20);
            case HOT_KEY -> neighbour.orderBy(ShareNeighboursTest::hotFirstKey).work(4, 500, 20);
            case BROKEN_HANDLER -> {
                neighbour.decision = RELEASE;
                neighbour.work(20, 500, 10);
            }
        }

        long beside = shard.queue("billing").work(4, 500, 8);

        assertThat(beside).isPositive().isGreaterThanOrEqualTo(alone * 8 / 10);
    }

    @Test
    void queueKeepsItsRateBesideQueuesWhoseWorkersHaveReturnedTheirRecords() {
        long alone = new Shard(DEV_LIMIT_BYTES, 6).queue("billing").work(20, 500, 8);
        var shard = new Shard(DEV_LIMIT_BYTES, 6);
        for (int i = 0; i < 4; i++) {
            shard.queue("stopped-" + i).fetchAndStop(20, 500);
        }

        long beside = shard.queue("billing").work(20, 500, 8);

        assertThat(beside).isGreaterThanOrEqualTo(alone * 8 / 10);
    }

    @Test
    void recordsThatAreAlwaysReturnedAreIsolatedAlthoughTheQueueDropsThem() {
        var queue = new Shard(DEV_LIMIT_BYTES, 1).queue("mail");
        var received = new ArrayList<Long>();

        for (int start = 0; start < 6; start++) {
            received.add(queue.fetchAndStop(1, 500));
            if (start < 4) {
                assertThat(queue.partitions().getFirst().counts().unfinished()).isZero();
            }
        }

        assertThat(received).containsExactly(500L, 500L, 500L, 500L, 500L, 1L);
    }

    @Test
    void hotKeySlowsOnlyItsOwnPartition() {
        var even = new Shard(DEV_LIMIT_BYTES, 6).queue("mail").orderBy(DISTINCT_KEYS);
        var hot = new Shard(DEV_LIMIT_BYTES, 6).queue("mail");
        hot.orderBy(ShareNeighboursTest::hotFirstKey).work(4, 500, 30);
        even.work(4, 500, 2);

        assertThat(hot.work(4, 500, 8)).isGreaterThanOrEqualTo(even.work(4, 500, 8) * 8 / 10);
    }

    /// See https://github.com/apache/pulsar/issues/15445, where a slow key kept a core busy.
    @Test
    void blockedKeyAtItsLimitCausesNoScanForEachRecord() {
        var queue = new Shard(DEFAULT_LIMIT_BYTES, 1).queue("mail").orderBy((_, _) -> HOT_KEY);
        queue.configure("share.partition.max.pending.records", 5_000);
        queue.work(1, 1, 10);
        queue.scanCount = 0;

        assertThat(queue.work(1, 1, 200)).isEqualTo(200);

        assertThat(queue.scanCount).isBetween(1, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"HOT_KEY", "BROKEN_HANDLER"})
    void defaultHeapHoldsTheDefaultNumberOfPendingRecords(Neighbour kind) {
        var queue = new Shard(DEFAULT_LIMIT_BYTES, 1).queue("mail");
        queue.orderBy(kind == Neighbour.HOT_KEY ? (_, _) -> HOT_KEY : DISTINCT_KEYS);
        queue.decision = RELEASE;

        queue.work(1, 500, 60);

        assertThat(queue.partitions().getFirst().limit())
                .isEqualTo(ShareGroupSnapshot.Limit.PENDING_RECORDS);
    }

    @Test
    void backlogsLeaveTheMemoryForMembers() {
        var shard = new Shard(DEV_LIMIT_BYTES, 6);
        for (var name : List.of("a", "b", "c")) {
            shard.queue(name).work(1, 500, 3);
        }
        var queue = shard.queue("large");

        for (int member = 0; member < 800; member++) {
            assertThat(queue.call(ShareGroupFixture.heartbeat("member-" + member, 0)))
                    .isInstanceOf(ShareResult.Membership.class);
        }
    }

    @Test
    void stoppedQueueDropsWhatItHasReadAheadAndLaterSkipsNothing() {
        var shard = new Shard(DEV_LIMIT_BYTES, 6);
        var queue = shard.queue("shipping");
        long accepted = queue.work(2, 100, 6);

        queue.stop();

        assertThat(queue.partitions()).allMatch(each -> each.counts().unfinished() == 0);
        shard.coordinator.failOver();
        assertThat(queue.partitions().stream().mapToLong(each -> each.nextOffset()).sum())
                .isEqualTo(accepted);
    }

    @Test
    void runningQueuesDropWhatTheyHaveReadAheadForAnother() {
        long alone = new Shard(DEV_LIMIT_BYTES, 6).queue("billing").work(1, 500, 8);
        var shard = new Shard(DEV_LIMIT_BYTES, 6);
        for (int i = 0; i < 6; i++) {
            shard.queue("slow-" + i).work(1, 1, 4);
        }
        var queue = shard.queue("billing");
        for (int second = 0; second < 3; second++) {
            queue.work(1, 500, 1);
            shard.coordinator.advanceTime(1_000);
        }

        assertThat(queue.work(1, 500, 8)).isGreaterThanOrEqualTo(alone * 8 / 10);
    }

    /// Gives every second record of the first partition the same key.
    private static long hotFirstKey(long partition, long offset) {
        return partition == 0 && offset % 2 == 0 ? HOT_KEY : offset + 1;
    }

    /// A coordinator, and the leader of one topic with a long backlog.
    private static final class Shard {
        final GroupFixture coordinator = new GroupFixture();
        final Map<String, Queue> queues = new HashMap<>();
        long sessionCount;

        Shard(long limitBytes, int partitions) {
            coordinator.failOver(new GroupMemoryBudget(limitBytes));
            coordinator.addNode(1, NODE);
            coordinator.createTopic("__consumer_offsets", 1);
            apply(new TopicCreated(PARTITION.topicId(), "t"));
            for (int number = 0; number < partitions; number++) {
                apply(ShareGroupFixture.newPartition(number));
            }
        }

        void apply(MetadataRecord record) {
            coordinator.image = coordinator.image.with(List.of(record));
            coordinator.shard.onMetadataChanged(coordinator.image, coordinator.time());
        }

        Queue queue(String name) {
            var queue = new Queue(this, name);
            queues.put(name, queue);
            queue.configure("share.retry.backoff.ms", 300_000);
            queue.call(ShareGroupFixture.heartbeat(0));
            return queue;
        }

        void answerScans() {
            while (!coordinator.effects.isEmpty()) {
                if (coordinator.effects.removeFirst()
                        instanceof GroupEffect.RunShareTask(ShareTask.Scan scan)) {
                    var outcome = new ShareEvent.Scanned(scan, queues.get(scan.group()).scan(scan));
                    coordinator.handle(
                            scan.group(), new GroupEvent.Share(coordinator.nextCallId(), outcome));
                }
            }
        }
    }

    /// A share group and its workers.
    private static final class Queue {
        final Shard shard;
        final String name;
        LongBinaryOperator keys = DISTINCT_KEYS;
        Acknowledgement.Type decision = ACCEPT;
        int scanCount;

        Queue(Shard shard, String name) {
            this.shard = shard;
            this.name = name;
        }

        void configure(String key, Object value) {
            shard.apply(new ConfigSet(new ConfigScope.Group(name), key, value.toString()));
        }

        /// @param keyOf returns the key hash for a partition and an offset
        Queue orderBy(LongBinaryOperator keyOf) {
            keys = keyOf;
            configure("share.ordering", "key");
            return this;
        }

        ShareResult call(ShareEvent event) {
            long callId = shard.coordinator.nextCallId();
            shard.coordinator.handle(name, new GroupEvent.Share(callId, event));
            var response = shard.coordinator.responseTo(callId);
            assertThat(response).isInstanceOf(GroupEffect.ShareReply.class);
            shard.answerScans();
            return ((GroupEffect.ShareReply) response).result();
        }

        /// Has new workers poll in turn, and returns the number of records that they have received.
        /// Each holds its records until its next poll.
        long work(int workers, int maxRecords, int rounds) {
            long firstSession = shard.sessionCount + 1;
            shard.sessionCount += workers;
            var held = new HashMap<ShareSessionId, List<Acknowledgement>>();
            long count = 0;
            for (int round = 0; round <= rounds; round++) {
                var demand =
                        round < rounds
                                ? ShareGroupFixture.demand(maxRecords, false)
                                : ShareDemand.NONE;
                for (int worker = 0; worker < workers; worker++) {
                    var id = new ShareSessionId(NODE, firstSession + worker, false);
                    var decisions = poll(id, round + 1, held.getOrDefault(id, List.of()), demand);
                    held.put(id, decisions);
                    for (var each : decisions) {
                        count += each.lastOffset() - each.firstOffset() + 1;
                    }
                }
                shard.coordinator.advanceTime(10);
            }
            return count;
        }

        /// Has new workers fetch once and stop in order, and returns the number of their records.
        long fetchAndStop(int workers, int maxRecords) {
            call(ShareGroupFixture.heartbeat(0));
            var demand = ShareGroupFixture.demand(maxRecords, false);
            var ids = new ArrayList<ShareSessionId>();
            long count = 0;
            for (int worker = 0; worker < workers; worker++) {
                var id = new ShareSessionId(NODE, ++shard.sessionCount, true);
                ids.add(id);
                call(new ShareEvent.Await(id, demand, 0));
                for (var each : poll(id, 1, List.of(), demand)) {
                    count += each.lastOffset() - each.firstOffset() + 1;
                }
            }
            ids.forEach(
                    id ->
                            poll(
                                    id,
                                    2,
                                    List.of(),
                                    ShareDemand.NONE,
                                    Optional.of(SessionEnd.STOPPED)));
            stop();
            return count;
        }

        private List<Acknowledgement> poll(
                ShareSessionId id, long sequence, List<Acknowledgement> held, ShareDemand demand) {
            return poll(id, sequence, held, demand, Optional.empty());
        }

        private List<Acknowledgement> poll(
                ShareSessionId id,
                long sequence,
                List<Acknowledgement> held,
                ShareDemand demand,
                Optional<SessionEnd> end) {
            var poll =
                    new ShareEvent.Poll(
                            id,
                            "m",
                            sequence,
                            sequence - 1,
                            held,
                            new TreeSet<>(),
                            demand,
                            Optional.empty(),
                            end);
            var decisions = new ArrayList<Acknowledgement>();
            for (var acquisition : ((ShareResult.Polled) call(poll)).acquired()) {
                for (var range : acquisition.ranges()) {
                    decisions.add(
                            Acknowledgement.of(
                                    acquisition.partition(),
                                    range.firstOffset(),
                                    range.lastOffset(),
                                    decision));
                }
            }
            return decisions;
        }

        void stop() {
            call(ShareGroupFixture.heartbeat(-1));
            shard.coordinator.advanceTime(2_000);
        }

        List<ShareGroupSnapshot.PartitionState> partitions() {
            return ((ShareResult.Described) call(new ShareEvent.Describe())).group().partitions();
        }

        ScanOutcome scan(ShareTask.Scan task) {
            scanCount++;
            var query = task.query();
            long end = query.offset() + query.maxRecords();
            List<Long> hashes =
                    LongStream.range(query.offset(), query.hashesKeys() ? end : 0)
                            .mapToObj(each -> keys.applyAsLong(query.partition().partition(), each))
                            .toList();
            List<ScanOutcome.Run> runs =
                    query.maxRecords() == 0
                            ? List.of()
                            : List.of(
                                    new ScanOutcome.Run(
                                            query.offset(), query.maxRecords(), 100, true, hashes));
            var tail = new LogTail(BACKLOG, BACKLOG, LeaderEpochHistory.empty().assign(0, 0));
            return new ScanOutcome.Summary(runs, end, 0, LogVersion.of(0, tail));
        }
    }
}

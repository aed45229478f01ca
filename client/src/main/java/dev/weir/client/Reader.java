// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Reads partitions, from any position, committed records only. One thread at a time.
///
/// Nodes push; this side grants them bytes as records are polled, so memory stays within
/// `creditBytes` a node. A broken connection is opened again, during polls, and reading goes on at
/// the next offset.
public final class Reader implements AutoCloseable {

    private final ReaderConfig config;
    private final Nodes nodes;
    private final Calls calls;
    private final BlockingQueue<FetchCall.Event> events = new LinkedBlockingQueue<>();
    private final Subscriptions subscriptions;
    private final RecordDecoder decoder;
    private ReadAssignment.@Nullable Push push;

    /// Partitions whose kept batches come next.
    private final SequencedSet<ReadAssignment> resumed = new LinkedHashSet<>();

    private boolean isClosed;

    Reader(ReaderConfig config, RefusalPolicy refusals, ConnectionConfig connection, Nodes nodes) {
        this.config = config;
        this.decoder = new RecordDecoder(config);
        this.nodes = nodes;
        this.calls = new Calls(nodes, connection.requestTimeout());
        this.subscriptions = new Subscriptions(config, refusals, nodes, events);
    }

    /// Begins to read a partition, or to read it anew from another position.
    public void assign(TopicPartition partition, StartPosition start) {
        dropPush(partition);
        subscriptions.assign(partition, start);
    }

    /// Begins to read a topic: every partition that it has, and from their first record those that
    /// it gets. If it is deleted and made again, reading begins anew with the new one.
    ///
    /// @param start in the partitions that there are
    /// @throws ClientException `Refused` if there is no such topic
    public void assign(String topic, StartPosition start) {
        var described = calls.ask(any -> calls.describeTopic(any, topic));
        subscriptions.assignAll(Descriptions.partitions(described), start);
    }

    /// The same as for any partition of that name, but for one of this very topic.
    void assign(TopicPartition partition, StartPosition start, ByteString topicId) {
        dropPush(partition);
        subscriptions.assign(partition, start, topicId);
    }

    /// Stops reading a partition. Records of it that wait are dropped.
    public void unassign(TopicPartition partition) {
        dropPush(partition);
        subscriptions.remove(partition);
    }

    /// Hands out nothing of a partition until [#resume]; its position stays. A little is still
    /// fetched and kept, so that a short pause costs nothing: at most `maxPushBytes` and what was
    /// on its way, and `creditBytes` of all that are paused.
    public void pause(TopicPartition partition) {
        var assignment = assignment(partition);
        assignment.setPaused(true);
        if (push != null && push.assignment() == assignment) {
            assignment.keep(push, true);
            push = null;
        }
    }

    /// Reads on where a partition was paused.
    public void resume(TopicPartition partition) {
        var assignment = assignment(partition);
        if (assignment.isPaused()) {
            assignment.setPaused(false);
            resumed.add(assignment);
        }
    }

    /// Ends a poll that waits for records, or the next one that would, without any. Any thread.
    public void wakeup() {
        events.add(new FetchCall.Event.Wakeup());
    }

    /// The records of the next batch.
    ///
    /// @param timeout how long to wait for one; a second more while the cluster cannot be reached
    /// @return in offset order, one partition; empty if none came in time
    /// @throws ClientException `Refused` if a partition cannot be read on (its offset is out of
    ///   range, its topic is gone): it is no longer assigned then; `CorruptBatch` at a batch that
    ///   is damaged: reading stands before it, and the next poll tries it again
    public List<FetchedRecord> poll(Duration timeout) {
        long deadlineNs = System.nanoTime() + timeout.toNanos();
        while (true) {
            var next = nextBatch(deadlineNs);
            if (next.isEmpty()) {
                return List.of();
            }
            var records = records(next.get());
            if (!records.isEmpty()) {
                return records;
            }
        }
    }

    /// The next batch as it is stored, CRC checked, not decoded: for programs that read much.
    ///
    /// @param timeout how long to wait for one; a second more while the cluster cannot be reached
    /// @return empty if none came in time
    /// @throws ClientException as [#poll]
    public Optional<FetchedBatch> pollBatch(Duration timeout) {
        return nextBatch(System.nanoTime() + timeout.toNanos()).map(this::whole);
    }

    /// Damaged batches that were left out because [ReaderConfig#skipCorrupt] says so. Any thread.
    public long skippedBatches() {
        return decoder.skippedBatches();
    }

    RecordDecoder decoder() {
        return decoder;
    }

    /// The program gets the batch that came last as it is.
    FetchedBatch whole(FetchedBatch fetched) {
        assignment(fetched.partition()).cursor.passed(fetched.batch().nextOffset());
        return fetched;
    }

    /// The program gets the records of the batch that came last. The position goes no further than
    /// they do.
    List<FetchedRecord> records(FetchedBatch fetched) {
        var assignment = assignment(fetched.partition());
        boolean isRead = false;
        try {
            var decoded = decoder.decode(fetched);
            assignment.cursor.passed(decoded.nextOffset());
            var damage = decoded.damage();
            if (damage != null && decoded.records().isEmpty()) {
                throw damage;
            }
            isRead = damage == null;
            return decoded.records();
        } finally {
            if (!isRead) {
                drop(assignment);
            }
        }
    }

    /// The next batch, if there is one before a monotonic time. The position stays before it until
    /// it is taken, by [#whole] or [#records].
    Optional<FetchedBatch> nextBatch(long deadlineNs) {
        if (isClosed) {
            throw new ClientException.Closed("the reader is closed");
        }
        while (true) {
            var batch = nextOfPush();
            if (batch != null) {
                return Optional.of(batch);
            }
            long tendAtNs = subscriptions.tend(System.nanoTime());
            long nowNs = System.nanoTime();
            long leftNs = Math.max(0, Math.min(deadlineNs - nowNs, tendAtNs - nowNs));
            var event = await(Math.min(leftNs, SilentNodes.LOOK_NS));
            switch (event) {
                case null -> {
                    if (System.nanoTime() - deadlineNs >= 0
                            || Thread.currentThread().isInterrupted()) {
                        return Optional.empty();
                    }
                }
                case FetchCall.Event.Ended(FetchCall call, ClientException failure) -> {
                    subscriptions.ended(call, failure);
                    if (!StatusMapping.canRetry(failure)) {
                        throw failure;
                    }
                }
                case FetchCall.Event.Pushed(FetchCall call, FetchResponse response) ->
                        onPushed(call, response);
                case FetchCall.Event.Wakeup() -> {
                    return Optional.empty();
                }
            }
        }
    }

    /// Offset of the next record that a poll returns; empty until the node has said what the start
    /// position stands for.
    public OptionalLong position(TopicPartition partition) {
        return assignment(partition).cursor.position();
    }

    /// The newest high watermark heard of, exclusive; empty until the first answer.
    public OptionalLong highWatermark(TopicPartition partition) {
        return assignment(partition).cursor.highWatermark();
    }

    /// Records between position and high watermark; empty until both are known.
    public OptionalLong lag(TopicPartition partition) {
        var cursor = assignment(partition).cursor;
        return cursor.position().isPresent() && cursor.highWatermark().isPresent()
                ? OptionalLong.of(
                        Math.max(
                                0,
                                cursor.highWatermark().getAsLong() - cursor.position().getAsLong()))
                : OptionalLong.empty();
    }

    /// High watermarks, asked now.
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        var ends = new HashMap<TopicPartition, Long>();
        for (var partition : partitions) {
            ends.put(partition, offsetOf(partition, StartPosition.LATEST));
        }
        return Map.copyOf(ends);
    }

    /// The offset that a position stands for, asked now.
    public long offsetOf(TopicPartition partition, StartPosition position) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(Descriptions.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setPosition(Descriptions.start(position));
        var assigned = subscriptions.find(partition);
        if (assigned != null && assigned.cursor.leaderEpoch() >= 0) {
            request.setLeaderEpoch(assigned.cursor.leaderEpoch());
        }
        return calls.askLeader(
                        partition,
                        leader ->
                                calls.withAttemptDeadline(FetchServiceGrpc.newBlockingStub(leader))
                                        .listOffsets(request.build()))
                .getOffset();
    }

    @Override
    public void close() {
        isClosed = true;
        subscriptions.close();
        events.clear();
        push = null;
    }

    private @Nullable FetchedBatch nextOfPush() {
        for (var current = currentPush(); current != null; current = currentPush()) {
            var assignment = current.assignment();
            try {
                var batch = current.batches().next();
                long fromOffset = assignment.cursor.position().orElse(batch.baseOffset());
                switch (assignment.cursor.onBatch(batch)) {
                    case DELIVER -> {
                        return new FetchedBatch(assignment.partition, fromOffset, batch);
                    }
                    case SKIP -> {}
                    case CORRUPT ->
                            onDamage(
                                    assignment,
                                    new ClientException.CorruptBatch(
                                            assignment.partition,
                                            batch.baseOffset(),
                                            OptionalLong.of(batch.nextOffset()),
                                            "its CRC is wrong",
                                            null));
                }
            } catch (RecordFormatException e) {
                onDamage(
                        assignment,
                        new ClientException.CorruptBatch(
                                assignment.partition,
                                assignment.cursor.position().orElse(0),
                                OptionalLong.empty(),
                                String.valueOf(e.getMessage()),
                                e));
            }
        }
        return null;
    }

    /// The push whose next batch is due: the one in hand, or what was kept of a partition that is
    /// read again.
    private ReadAssignment.@Nullable Push currentPush() {
        while (push == null || !push.batches().hasNext()) {
            if (push != null) {
                push.giveBack();
                push = null;
            }
            if (resumed.isEmpty()) {
                return null;
            }
            var assignment = resumed.getFirst();
            push = assignment.isPaused() ? null : assignment.takeKept();
            if (push == null) {
                resumed.removeFirst();
            }
        }
        return push;
    }

    /// A batch came damaged. What the way did to it is not there the second time.
    private void onDamage(ReadAssignment assignment, ClientException.CorruptBatch damage) {
        drop(assignment);
        boolean isSecond = assignment.recordCorruptBatch(damage.offset());
        if (!isSecond) {
            return;
        }
        if (!decoder.skips(damage)) {
            throw damage;
        }
        damage.nextOffset().ifPresent(assignment.cursor::passed);
    }

    /// The leader's own copy is damaged. It has ended the subscription.
    private void onUnserved(ReadAssignment assignment, ClientException.CorruptBatch damage) {
        subscriptions.again(assignment);
        if (!decoder.skips(damage)) {
            throw damage;
        }
        damage.nextOffset().ifPresent(assignment.cursor::passed);
    }

    /// Gives up a subscription that sent nonsense; the next poll subscribes again at the same
    /// position.
    private void drop(ReadAssignment assignment) {
        dropPush(assignment.partition);
        assignment.dropKept();
        assignment.sendUnsubscribe();
        subscriptions.again(assignment);
    }

    private void dropPush(TopicPartition partition) {
        if (push != null && push.assignment().partition.equals(partition)) {
            push.giveBack();
            push = null;
        }
    }

    private FetchCall.@Nullable Event await(long leftNs) {
        try {
            return events.poll(leftNs, TimeUnit.NANOSECONDS);
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private void onPushed(FetchCall call, FetchResponse response) {
        if (response.hasTopicPartitions()) {
            subscriptions.learned(response.getTopicPartitions());
            return;
        }
        var assignment = subscriptions.find(response.getSubscriptionId());
        if (assignment == null) {
            // Pushed before an unsubscription arrived: its bytes are free again.
            call.consumed(response.getRecordBatches().size());
            return;
        }
        if (response.hasError() && !StatusMapping.isOk(response.getError())) {
            var failure = StatusMapping.toException(response.getError());
            if (StatusMapping.isDamage(failure) && assignment.replica.address().isEmpty()) {
                onUnserved(assignment, StatusMapping.damage(assignment.partition, failure));
            } else if (StatusMapping.isUnknownTopic(failure)) {
                // A leader may not know a new topic yet; whether it is there at all is said by who
                // is asked for the leader next.
                subscriptions.again(assignment);
            } else {
                subscriptions.refused(assignment, failure);
            }
            return;
        }
        if (response.hasPreferredReadReplica()) {
            subscriptions.follow(assignment, response.getPreferredReadReplica());
            return;
        }
        assignment.succeeded();
        nodes.waits().end(assignment);
        assignment.cursor.onAnswer(
                response.getHighWatermark(),
                response.getLeaderEpoch(),
                response.hasStartOffset()
                        ? OptionalLong.of(response.getStartOffset())
                        : OptionalLong.empty());
        int sizeBytes = response.getRecordBatches().size();
        if (sizeBytes > 0) {
            var batches = RecordBatches.in(ByteStrings.unwrap(response.getRecordBatches()));
            var next =
                    new ReadAssignment.Push(assignment, call, batches.iterator(), sizeBytes, true);
            if (!assignment.isPaused()) {
                push = next;
            } else if (subscriptions.keptBytes() + sizeBytes > config.creditBytes()) {
                // Many are paused: all together they may keep no more than a node may send.
                next.giveBack();
                subscriptions.moveOn(assignment);
            } else if (assignment.keep(next, false) >= config.maxPushBytes()) {
                subscriptions.halt(assignment);
            }
        }
    }

    private ReadAssignment assignment(TopicPartition partition) {
        var assignment = subscriptions.find(partition);
        if (assignment == null) {
            throw new IllegalArgumentException(partition + " is not assigned");
        }
        return assignment;
    }
}

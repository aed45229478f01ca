// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import static dev.weir.mistakes.model.MistakeTopics.COMPACTED;
import static dev.weir.mistakes.model.MistakeTopics.FAST_COMPACTION;
import static dev.weir.mistakes.model.MistakeTopics.PLAIN;
import static dev.weir.mistakes.model.MistakeTopics.TRANSACTIONAL;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.Output;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.TopicRef;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionAbort;
import dev.weir.api.v1.TransactionCommit;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.api.v1.TransactionStart;
import dev.weir.it.tiered.TieredCluster;
import dev.weir.mistakes.model.ExpectedRecords;
import dev.weir.mistakes.model.MistakePlan;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// The producer workload of the tests of operator mistakes. It writes records with unique values,
/// and reports them to [ExpectedRecords]. It skips partitions that cannot accept writes. Not
/// thread-safe.
final class Workload {
    private final MistakeCluster cluster;
    private final MistakePlan plan;
    private final MistakeScenario scenario;
    private final ExpectedRecords expected;
    private final List<String> keysToDelete = new ArrayList<>();
    private int nextNumber;
    private String updatedKey = "updated";

    Workload(MistakeCluster cluster, MistakeScenario scenario, ExpectedRecords expected) {
        this.cluster = cluster;
        this.plan = scenario.plan();
        this.scenario = scenario;
        this.expected = expected;
    }

    /// Returns the name that a partition has in [ExpectedRecords].
    static String nameOf(String topic, PartitionDescription partition) {
        return topic + "-" + partition.getPartition();
    }

    List<String> topics() {
        return scenario.hasTransactions()
                ? List.of(PLAIN, COMPACTED, TRANSACTIONAL)
                : List.of(PLAIN, COMPACTED);
    }

    /// Creates the topics that do not exist, as an application does when it finds them missing.
    ///
    /// @return whether all topics existed already
    boolean createMissingTopics() {
        var view = cluster.view().orElse(null);
        if (view == null) {
            return false;
        }
        var missing = topics().stream().filter(topic -> view.partitions(topic).isEmpty()).toList();
        if (missing.isEmpty()) {
            return true;
        }
        // A reassignment rightly deletes a replica that a step may just have counted as a copy.
        var settings =
                AlterConfigsRequest.newBuilder().putSet("replica.balance.on.join.enable", "false");
        if (scenario.isTiered()) {
            settings.putSet("remote.storage.url", "file://" + cluster.bucketDir());
            settings.putSet("remote.log.upload.interval.ms", "100");
        }
        settings.getScopeBuilder().setCluster(true);
        if (cluster.alterConfigs(settings.build())) {
            for (var topic : missing) {
                var request =
                        CreateTopicRequest.newBuilder()
                                .setName(topic)
                                .setPartitions(topic.equals(PLAIN) ? 3 : 1)
                                .setReplicationFactor(plan.replicationFactor())
                                .putAllConfigs(configs(topic))
                                .build();
                var _ =
                        MistakeCluster.call(
                                view.source(),
                                channel ->
                                        AdminServiceGrpc.newBlockingStub(channel)
                                                .createTopic(request));
            }
            var _ = cluster.settle();
        }
        return false;
    }

    private Map<String, String> configs(String topic) {
        if (topic.equals(COMPACTED)) {
            return FAST_COMPACTION;
        }
        return scenario.isTiered() ? TieredCluster.TIERED : Map.of();
    }

    /// Writes to every partition.
    void writeRound() {
        cluster.view()
                .ifPresent(
                        view -> {
                            for (var partition : view.partitions(TRANSACTIONAL)) {
                                transact(partition);
                            }
                            for (var partition : view.partitions(COMPACTED)) {
                                var deleted = "deleted-" + nextNumber;
                                keysToDelete.add(deleted);
                                var _ =
                                        put(partition, deleted)
                                                && put(partition, "kept-" + nextNumber)
                                                && update(partition);
                            }
                            writePlain(view, 0);
                        });
    }

    /// Writes one record to each partition of the plain topic.
    void writePlain(MistakeCluster.View view, int paddingBytes) {
        for (var partition : view.partitions(PLAIN)) {
            var id = nextId();
            if (append(PLAIN, partition, record(id + " ".repeat(paddingBytes)))) {
                expected.onAcknowledged(id, nameOf(PLAIN, partition));
            }
        }
    }

    /// Writes a tombstone for one key of each round so far.
    ///
    /// @return the keys whose tombstones were acknowledged
    List<String> deleteKeys(PartitionDescription partition) {
        var deleted = new ArrayList<String>();
        for (var key : keysToDelete) {
            expected.onKeySent(key, null);
            if (!append(
                    COMPACTED,
                    partition,
                    NewRecord.newBuilder().setKey(ByteString.copyFromUtf8(key)))) {
                break;
            }
            deleted.add(key);
        }
        keysToDelete.removeAll(deleted);
        return deleted;
    }

    /// Replaces the value of a key, and returns whether that was acknowledged.
    boolean update(PartitionDescription partition) {
        boolean isAcknowledged = put(partition, updatedKey);
        if (!isAcknowledged) {
            // The write could still take effect after a later one.
            updatedKey = "updated-" + nextNumber;
        }
        return isAcknowledged;
    }

    private boolean put(PartitionDescription partition, String key) {
        var id = nextId();
        expected.onKeySent(key, id);
        boolean isAcknowledged =
                append(COMPACTED, partition, record(id).setKey(ByteString.copyFromUtf8(key)));
        if (isAcknowledged) {
            expected.onKeyAcknowledged(key, id, nameOf(COMPACTED, partition));
        }
        return isAcknowledged;
    }

    private boolean isWritable(PartitionDescription partition) {
        return partition.hasLeader()
                && cluster.machines(partition.getIsrList()).stream().allMatch(Machine::isReady)
                && partition.getIsrCount() > plan.replicationFactor() / 2;
    }

    private boolean append(String topic, PartitionDescription partition, NewRecord.Builder record) {
        var request =
                AppendRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(topic))
                        .setPartition(partition.getPartition())
                        .setAcks(Acks.ACKS_ALL)
                        .setRecords(RecordSet.newBuilder().addRecords(record))
                        .build();
        return isWritable(partition)
                && MistakeCluster.call(
                                cluster.machine(partition.getLeader()),
                                channel ->
                                        ProduceServiceGrpc.newBlockingStub(channel).append(request))
                        .isPresent();
    }

    /// Aborts one transaction and commits another.
    private void transact(PartitionDescription partition) {
        if (!isWritable(partition)) {
            return;
        }
        var id = nextId();
        var abortedId = nextId();
        expected.onTransactionalSent(id);
        expected.onAborted(abortedId);
        var requests =
                List.of(
                        TransactRequest.newBuilder()
                                .setStart(
                                        TransactionStart.newBuilder()
                                                .setTransactionalId("writer")
                                                .setTimeoutMs(5_000)),
                        write(partition, abortedId),
                        TransactRequest.newBuilder()
                                .setAbort(TransactionAbort.getDefaultInstance()),
                        write(partition, id),
                        TransactRequest.newBuilder()
                                .setCommit(TransactionCommit.getDefaultInstance()));
        if (MistakeCluster.call(
                        cluster.machine(partition.getLeader()),
                        channel -> commits(channel, requests))
                .orElse(false)) {
            expected.onAcknowledged(id, nameOf(TRANSACTIONAL, partition));
        }
    }

    private static TransactRequest.Builder write(PartitionDescription partition, String id) {
        return TransactRequest.newBuilder()
                .setWrite(
                        Output.newBuilder()
                                .setTopic(TopicRef.newBuilder().setName(TRANSACTIONAL))
                                .setPartition(partition.getPartition())
                                .setRecords(RecordSet.newBuilder().addRecords(record(id))));
    }

    /// Returns whether the second of two transactions was committed.
    private static boolean commits(Channel channel, List<TransactRequest.Builder> requests) {
        var committed = new CompletableFuture<Boolean>();
        var stream =
                TransactionServiceGrpc.newStub(channel)
                        .transact(
                                new StreamObserver<>() {
                                    private int ended;

                                    @Override
                                    public void onNext(TransactResponse response) {
                                        if (response.hasEnded() && ++ended == 2) {
                                            committed.complete(response.getEnded().getCommitted());
                                        }
                                    }

                                    @Override
                                    public void onError(Throwable error) {
                                        committed.complete(false);
                                    }

                                    @Override
                                    public void onCompleted() {
                                        committed.complete(false);
                                    }
                                });
        requests.forEach(request -> stream.onNext(request.build()));
        boolean isCommitted = committed.join();
        stream.onCompleted();
        return isCommitted;
    }

    private String nextId() {
        return "record-" + nextNumber++;
    }

    private static NewRecord.Builder record(String value) {
        return NewRecord.newBuilder().setValue(ByteString.copyFromUtf8(value));
    }
}

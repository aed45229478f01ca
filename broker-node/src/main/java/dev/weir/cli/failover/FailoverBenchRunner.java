// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.dev.LocalCluster;
import dev.weir.cli.failover.FailoverBenchPlan.PartitionInfo;
import dev.weir.cli.failover.FailoverBenchPlan.Victim;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.ReaderConfig;
import dev.weir.client.RetryPolicy;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Executes the runs of the failover benchmark. Each run fails one node of a local cluster under a
/// steady produce load, brings it back, and verifies the stored records.
///
/// Not thread-safe.
final class FailoverBenchRunner {

    /// The result of one run.
    ///
    /// @param node the id of the failed node
    /// @param leaderAfter the id of the measured partition's leader after the failure
    /// @param failoverNs the time from the failure to the end of the longest gap between
    ///   acknowledgements
    /// @param acknowledged the number of acknowledged records
    /// @param stored the number of distinct records found in the partition
    /// @param recoveryNs the time from restarting the failed node until every ISR was complete
    record Result(
            int node,
            int leaderAfter,
            long failoverNs,
            int acknowledged,
            int stored,
            int lost,
            int duplicates,
            int outOfOrder,
            long recoveryNs) {}

    private static final int REPLICAS = 3;
    private static final int MAX_TOPICS = 24;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

    /// How long the load runs before a failure. [#OBSERVATION_NS] is how long it is observed
    /// afterwards.
    private static final long STEADY_NS = TimeUnit.SECONDS.toNanos(2);

    private static final long OBSERVATION_NS = TimeUnit.SECONDS.toNanos(3);
    private static final long FLOWING_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final LocalCluster cluster;
    private final WeirClient client;
    private final Victim victim;
    private final int partitions;
    private final String durability;
    private String topic = "";
    private int topics;

    FailoverBenchRunner(
            LocalCluster cluster,
            WeirClient client,
            Victim victim,
            int partitions,
            String durability) {
        this.cluster = cluster;
        this.client = client;
        this.victim = victim;
        this.partitions = partitions;
        this.durability = durability;
    }

    /// Performs one run, starting and ending with a healthy cluster.
    ///
    /// @throws CommandFailedException if the failure cannot be injected or the cluster does not
    ///   recover
    Result run() {
        var plan = plan();
        var partition = new TopicPartition(topic, plan.partition());
        var fromOffset = endOffset(partition);
        long failedNs;
        try (var load = new FixedRateProducer(client, partition)) {
            load.start();
            await(
                    "the first acknowledgements",
                    () -> load.isFlowing(STEADY_NS) && load.timeline().count() > 0);
            failedNs = System.nanoTime();
            injectFailure(plan.node());
            await(
                    "acknowledgements after the failure",
                    () ->
                            System.nanoTime() - failedNs > OBSERVATION_NS
                                    && load.isFlowing(FLOWING_NS));
            load.finish(TIMEOUT);
            var leaderAfter =
                    client.admin()
                            .describeTopic(topic)
                            .getTopic()
                            .getPartitions(plan.partition())
                            .getLeader();
            var recoveryStartNs = System.nanoTime();
            recover(plan.node());
            awaitInSync();
            var recoveryNs = System.nanoTime() - recoveryStartNs;
            var failover = load.timeline().failoverNs(failedNs);
            var verifier = verify(partition, fromOffset, load.acknowledged());
            return new Result(
                    plan.node(),
                    leaderAfter,
                    failover.orElseThrow(
                            () ->
                                    new CommandFailedException(
                                            "no acknowledgement was received after the failure")),
                    load.acknowledged().size(),
                    verifier.distinct(),
                    verifier.lost(),
                    verifier.duplicates(),
                    verifier.outOfOrder(),
                    recoveryNs);
        }
    }

    /// Finds a partition that suits the victim type, creating more topics until there is one.
    private FailoverBenchPlan plan() {
        while (true) {
            if (!topic.isEmpty()) {
                awaitInSync();
                // Otherwise leadership accumulates on the nodes that did not fail.
                var _ = client.admin().electLeaders(topic, List.of(), false);
                awaitInSync();
                var plan = FailoverBenchPlan.choose(victim, controller(), partitionInfos());
                if (plan != null) {
                    return plan;
                }
            }
            if (topics == MAX_TOPICS) {
                throw new CommandFailedException(
                        "no partition of %d topics has a suitable leader for --victim %s: try again"
                                .formatted(MAX_TOPICS, victim));
            }
            topics++;
            topic = "failover-" + topics;
            cluster.createTopic(
                    client,
                    new NewTopic(topic, partitions, REPLICAS, Map.of("durability", durability)),
                    TIMEOUT);
        }
    }

    private int controller() {
        await("an active controller", () -> controllerOrZero() != 0);
        return controllerOrZero();
    }

    private int controllerOrZero() {
        return client.admin().describeCluster().getControllerId();
    }

    private List<PartitionInfo> partitionInfos() {
        return describe().stream()
                .map(
                        partition ->
                                new PartitionInfo(
                                        partition.getPartition(),
                                        AdminResults.leader(partition),
                                        new TreeSet<>(partition.getIsrList())))
                .toList();
    }

    private List<PartitionDescription> describe() {
        return client.admin().describeTopic(topic).getTopic().getPartitionsList();
    }

    private void awaitInSync() {
        cluster.awaitServing(client, TIMEOUT);
        await(
                "all replicas to be in sync",
                () ->
                        describe().stream()
                                .allMatch(
                                        partition ->
                                                partition.getIsrCount() == REPLICAS
                                                        && partition.hasLeader()));
    }

    private void injectFailure(int node) {
        var process = cluster.node(node);
        switch (victim) {
            case LEADER, LEADER_AND_CONTROLLER, FOLLOWER -> process.signalKill();
            case STOP -> process.pause();
            case PLANNED -> process.signalStop();
        }
    }

    private void recover(int node) {
        switch (victim) {
            case LEADER, LEADER_AND_CONTROLLER, FOLLOWER -> {
                cluster.node(node).kill();
                cluster.restart(node);
            }
            case PLANNED -> {
                cluster.node(node).stop();
                cluster.restart(node);
            }
            case STOP -> cluster.node(node).resume();
        }
    }

    private long endOffset(TopicPartition partition) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            return reader.offsetFor(partition, StartPosition.LATEST);
        }
    }

    private AckedRecordVerifier verify(
            TopicPartition partition, long fromOffset, Map<Integer, Long> acknowledged) {
        var verifier = new AckedRecordVerifier(acknowledged);
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            var end = reader.offsetFor(partition, StartPosition.LATEST);
            reader.assign(partition, StartPosition.at(fromOffset));
            for (var next = fromOffset; next < end; ) {
                var records = reader.poll(POLL_TIMEOUT);
                if (records.isEmpty()) {
                    throw new CommandFailedException(
                            "timed out reading after offset %d; the end offset is %d"
                                    .formatted(next - 1, end));
                }
                for (var fetched : records) {
                    verifier.read(fetched.offset(), FixedRateProducer.numberOf(fetched));
                    next = fetched.offset() + 1;
                }
            }
        }
        return verifier;
    }

    private static void await(String description, BooleanSupplier condition) {
        var deadlineNs = System.nanoTime() + TIMEOUT.toNanos();
        while (!evaluate(condition)) {
            if (System.nanoTime() - deadlineNs > 0) {
                throw new CommandFailedException(
                        "timed out waiting for %s after %d s: see server.log in the nodes' directories"
                                .formatted(description, TIMEOUT.toSeconds()));
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    /// Evaluates `condition`, treating retriable errors as false because requests can fail while
    /// the cluster recovers.
    private static boolean evaluate(BooleanSupplier condition) {
        try {
            return condition.getAsBoolean();
        } catch (ClientException e) {
            if (!RetryPolicy.isRetriable(e)) {
                throw e;
            }
            return false;
        }
    }
}

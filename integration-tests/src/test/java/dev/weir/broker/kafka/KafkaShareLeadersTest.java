// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.kafka.KafkaShareFixture.next;
import static dev.weir.broker.kafka.KafkaShareFixture.receive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Tests Kafka's share consumer on a topic whose three partitions have different leaders.
@Tag("long")
class KafkaShareLeadersTest {

    private static final Map<String, Object> ONE_JOB = Map.of("max.poll.records", 1);

    @SharedCluster private static TestCluster cluster;

    @AutoClose
    private final KafkaShareFixture queues =
            new KafkaShareFixture("127.0.0.1:" + cluster.node(1).port());

    private void create(String name) throws Exception {
        var replicas = Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3));
        queues.admin.createTopics(List.of(new NewTopic(name, replicas))).all().get();
        queues.configure(name, "share.auto.offset.reset", "earliest");
        queues.configure(name, "share.record.lock.duration.ms", "600000");
    }

    @Test
    void workerWithSlowJobLeavesTheJobsOfOtherLeadersToOtherWorkers() throws Exception {
        var name = "share-leaders-slow";
        create(name);
        try (var first = queues.consumer(name, ONE_JOB);
                var second = queues.consumer(name, ONE_JOB);
                var third = queues.consumer(name, ONE_JOB)) {
            for (int partition = 0; partition < 3; partition++) {
                queues.produce(name, partition, 1);
            }

            var jobs = new ArrayList<ConsumerRecord<String, String>>();
            List.of(first, second, third).forEach(worker -> jobs.addAll(next(worker)));

            assertThat(jobs)
                    .extracting(ConsumerRecord::partition)
                    .containsExactlyInAnyOrder(0, 1, 2);
            assertThat(jobs).allSatisfy(job -> assertThat(job.deliveryCount()).contains((short) 1));
        }
    }

    @Test
    void backlogAtOneLeaderDoesNotStarveTheOthers() throws Exception {
        var name = "share-leaders-fair";
        create(name);
        try (var worker = queues.consumer(name, ONE_JOB)) {
            queues.produce(name, 0, 1);
            var served = new HashSet<Integer>();
            // The job of the first leader is always available again, like an endless backlog.
            queues.configure(name, "share.retry.backoff.max.ms", "0");
            receive(worker, 1, AcknowledgeType.RELEASE);
            queues.produce(name, 1, 1);
            queues.produce(name, 2, 1);

            Await.repeatUntil(
                    "a job of each leader",
                    Await.TIMEOUT,
                    () -> served.size() == 3,
                    () ->
                            next(worker)
                                    .forEach(
                                            job -> {
                                                served.add(job.partition());
                                                worker.acknowledge(job, AcknowledgeType.RELEASE);
                                            }));

            assertThat(served).containsExactlyInAnyOrder(0, 1, 2);
        }
    }

    /// If each idle leader held the worker for its wait, this would take 400 s.
    @Test
    void workerWithRecordLimitDoesNotWaitAtIdleLeaders() throws Exception {
        var name = "share-leaders-limit";
        create(name);
        queues.produce(name, 0, 100);
        var settings =
                Map.<String, Object>of(
                        "max.poll.records",
                        1,
                        "share.acquire.mode",
                        "record_limit",
                        "fetch.max.wait.ms",
                        2_000);
        var offsets = new ArrayList<Long>();

        try (var worker = queues.consumer(name, settings)) {
            Await.repeatUntil(
                    "all jobs",
                    Await.TIMEOUT,
                    () -> offsets.size() == 100,
                    () -> {
                        for (var job : worker.poll(Duration.ofMillis(50))) {
                            offsets.add(job.offset());
                            worker.acknowledge(job);
                        }
                    });
        }

        assertThat(offsets).hasSize(100).doesNotHaveDuplicates();
    }

    @Test
    void workerWithRecordLimitAndABacklogGetsTheJobsOfOtherLeadersOnce() throws Exception {
        var name = "share-leaders-focus";
        create(name);
        queues.produce(name, 0, 200);
        var settings =
                Map.<String, Object>of("max.poll.records", 1, "share.acquire.mode", "record_limit");
        var jobs = new ArrayList<String>();

        try (var worker = queues.consumer(name, settings)) {
            Consumer<ConsumerRecord<String, String>> process =
                    job -> {
                        jobs.add(job.partition() + "@" + job.offset());
                        worker.acknowledge(job);
                    };
            var first = next(worker);
            // The epoch rises when the assignment is narrowed to the backlog.
            Await.await("the member's second assignment").until(() -> memberEpoch(name) > 1);
            queues.produce(name, 1, 1);
            queues.produce(name, 2, 1);
            first.forEach(process);
            Await.repeatUntil(
                    "all jobs",
                    Await.TIMEOUT,
                    () -> jobs.size() == 202,
                    () -> worker.poll(Duration.ofMillis(50)).forEach(process));
        }

        assertThat(jobs).doesNotHaveDuplicates().contains("1@0", "2@0");
    }

    private int memberEpoch(String group) throws Exception {
        var described = queues.admin.describeShareGroups(List.of(group)).all().get().get(group);
        return described.members().iterator().next().memberEpoch();
    }
}

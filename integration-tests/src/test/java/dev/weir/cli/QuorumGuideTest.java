// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.address.HostPort;
import dev.weir.broker.TestCluster;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the procedures of docs/guides/operations.md with the documented commands. Unless a
/// procedure says otherwise, no configuration file is changed after a node's first start.
@Tag("commands")
class QuorumGuideTest {
    private ClusterOperator operator;
    private TestCluster cluster;

    @BeforeEach
    void createCluster(@TempDir Path directory) {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        cluster.close();
    }

    /// The offsets topic keeps the single replica with which it was created:
    /// <https://github.com/Yolean/kubernetes-kafka/issues/139>
    /// <https://github.com/etcd-io/etcd/issues/7820>
    @Test
    void growsFromOneVoterToThreeAndSurvivesTheLossOfTheFirst() throws IOException {
        operator.startVoters(1);
        operator.run("topic create orders --partitions 1").succeeded();
        produce("before");
        operator.run("consume orders --group billing --until-end").succeeded();

        // The quorum has recorded the first address, at which nothing listens after the restart.
        cluster.stop(1);
        var address = "127.0.0.1:" + FreePorts.next();
        var entry =
                operator.get(1, "quorum.voters")
                        .replace(operator.get(1, "quorum.listen.address"), address);
        operator.set(1, "quorum.listen.address", address);
        operator.set(1, "quorum.voters", entry);
        cluster.start(1);
        operator.addBrokers(1, 2, 3);

        assertThat(operator.run("cluster voters 1,2,3 --dry-run").succeeded().lines())
                .containsExactly(
                        "step 1 of 2: add node 2; voters 1,2",
                        "step 2 of 2: add node 3; voters 1,2,3",
                        "dry run: the voters are still 1");
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            assertThat(
                            client.admin()
                                    .alterVotersByOneStep(List.of(1, 2, 3))
                                    .getChange()
                                    .getCompletedSteps())
                    .isOne();
        }
        assertThat(operator.run("cluster voters 3,2,1").succeeded().lines())
                .as("an interrupted change continues")
                .containsExactly(
                        "step 1 of 1: added node 3; voters 1,2,3", "the voters are now 1,2,3");
        assertThat(operator.run("cluster voters 1,2,3").succeeded())
                .startsWith("nothing to change");
        operator.run("topic alter orders --replication-factor 3").succeeded();
        awaitThreeInSyncReplicas();

        operator.loseDisk(1);
        produce("after");
        assertThat(read()).containsExactly("before", "after");
        assertThat(operator.run("group describe billing --output json").succeeded())
                .contains("\"lag\":1");
        assertThat(operator.run("cluster quorum").succeeded()).contains("voter 1@" + address);

        // An entry without a directory id must not make the new disk a quorum of its own.
        operator.set(1, "quorum.voters", "1@" + address);
        operator.set(1, "cluster.bootstrap", operator.get(2, "internal.listen.address"));
        operator.format(1).succeeded();
        cluster.start(1);
        assertThat(operator.runOn(1, "topic list").succeeded()).contains("orders");
        operator.run("cluster replace-voter 1").succeeded();
    }

    private void awaitThreeInSyncReplicas() {
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            CliRunResult.await(
                    () -> operator.run("cluster reassignments"),
                    _ ->
                            Stream.of("orders", "__consumer_offsets")
                                    .flatMap(
                                            topic ->
                                                    client
                                                            .admin()
                                                            .describeTopic(topic)
                                                            .getTopic()
                                                            .getPartitionsList()
                                                            .stream())
                                    .allMatch(partition -> partition.getIsrCount() == 3));
        }
    }

    /// The controller crashes when the leader is removed from the voters:
    /// <https://github.com/apache/kafka/pull/17146>
    @Test
    void swapsTheLeaderForAnObserverUnderLoadAndKeepsTheRolesAfterARestart() {
        operator.startVoters(3);
        operator.addBrokers(1, 4);
        operator.run("topic create orders --partitions 4 --replication-factor 3").succeeded();
        int leader = operator.leaderSeenBy(4);
        var kept =
                IntStream.rangeClosed(1, 4)
                        .filter(id -> id != leader)
                        .boxed()
                        .toArray(Integer[]::new);
        var target = Arrays.stream(kept).map(String::valueOf).collect(Collectors.joining(","));

        whileProducing(
                () -> {
                    assertThat(
                                    operator.runOn(
                                                    leader,
                                                    "cluster voters " + target + " --output json")
                                            .succeeded())
                            .contains(
                                    "\"steps\":[{\"voters\":[%s],\"added\":[4],\"removed\":[%d]}]"
                                            .formatted(target, leader));
                    operator.awaitVoters(kept);
                    operator.runOn(leader, "topic create on-former-voter").succeeded();
                    operator.runOn(4, "topic create on-new-voter").succeeded();
                });
        operator.awaitHealthy();

        // Node 4 is needed for the majority, although its file makes it an observer.
        cluster.stopAll();
        cluster.start(leader, kept[1], 4);
        operator.runOn(leader, "topic create after-restart --replication-factor 2").succeeded();
        cluster.start(kept[0]);
        operator.awaitHealthy();

        operator.run("cluster voters 1,2,3").succeeded();
        operator.awaitVoters(1, 2, 3);
        operator.awaitHealthy();
    }

    /// A member is added while another is dead, and the majority is lost:
    /// <https://github.com/etcd-io/etcd/issues/6103>
    @Test
    void replacesAWipedVoterInOneStepAndRefusesRiskyChanges() throws IOException {
        operator.startVoters(3);
        operator.addBrokers(1, 4);
        operator.loseDisk(3);

        assertRefused("voters 1,2,9", "node 9 is not registered");
        assertRefused("voters 1,2,2", "names node 2 twice");
        assertRefused("voters 1,2,3,4", "node 3 does not respond");
        assertRefused("replace-voter 3", "node 3 is not running");
        assertRefused("replace-voter 4", "node 4 is not a voter");
        try (var _ =
                new ServerSocket(
                        HostPort.parse(operator.get(4, "quorum.listen.address")).port(),
                        1,
                        InetAddress.getLoopbackAddress())) {
            assertRefused("voters 1,2,4", "node 4 cannot take part in the change");
        }
        assertThat(operator.run("cluster voters 1,2 --dry-run").err())
                .contains("prefer an odd number");
        operator.awaitVoters(1, 2, 3);

        // The node has only its old quorum.voters, and serves as a broker before it is a voter.
        var entry = operator.format(3).succeeded().lines().toList().getLast();
        cluster.start(3);
        operator.runOn(3, "topic create orders --replication-factor 4").succeeded();
        CliRunResult.await(
                () -> operator.run("explain cluster"),
                out -> out.contains("weir cluster replace-voter 3"));

        assertThat(operator.runOn(3, "cluster replace-voter 3").succeeded().lines())
                .containsExactly(
                        "step 1 of 1: replaced the directory of node 3; voters 1,2,3",
                        "the voters are now 1,2,3");
        assertThat(operator.runOn(3, "cluster quorum").succeeded()).contains(entry);
        assertThat(operator.run("cluster replace-voter 3").succeeded())
                .startsWith("nothing to change");
        operator.awaitHealthy();
        cluster.stop(1);
        operator.runOn(3, "topic create later").succeeded();
    }

    /// A removed member fails to restart:
    /// <https://github.com/jgroups-extras/jgroups-raft/issues/245>
    @Test
    void stoppedNodesFindTheQuorumAfterAllTheirVotersWereReplaced() {
        operator.startVoters(3);
        operator.addBrokers(1, 4, 5);
        assertThat(operator.run("cluster voters 1,2,3,4,5").succeeded()).startsWith("step 1 of 1");

        // Nothing tells node 5 that it was removed. It finds out when the leader falls silent.
        operator.run("cluster remove-voter 5").succeeded();
        operator.awaitVoters(1, 2, 3, 4);
        operator.run("cluster voters 1,2,3").succeeded();

        // Node 3 is a voter when it stops, and node 5 an observer. Neither has heard of node 6.
        cluster.stop(3, 5);
        operator.addBrokers(4, 6);
        assertThat(operator.run("cluster voters 6").succeeded()).contains("the voters are now 6");
        cluster.stop(1, 2);
        cluster.start(3, 5);

        operator.awaitVoters(6);
        operator.runOn(3, "topic create orders --replication-factor 4").succeeded();
    }

    private void assertRefused(String command, String cause) {
        var result = operator.run("cluster " + command);
        assertThat(result.exitCode()).as(result.toString()).isOne();
        assertThat(result.out()).isEmpty();
        assertThat(result.err().lines().filter(line -> !line.startsWith("waiting")))
                .singleElement()
                .asString()
                .contains(cause);
    }

    /// Returns the values of all records of the topic `orders`.
    private List<String> read() {
        var values = new ArrayList<String>();
        try (var client = WeirClient.connect(cluster.bootstrap());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            for (var partition :
                    client.admin().describeTopic("orders").getTopic().getPartitionsList()) {
                reader.assign(
                        new TopicPartition("orders", partition.getPartition()),
                        StartPosition.EARLIEST);
            }
            var fetched = reader.poll(Duration.ofSeconds(30));
            for (; !fetched.isEmpty(); fetched = reader.poll(Duration.ofSeconds(1))) {
                fetched.forEach(
                        each ->
                                values.add(
                                        StandardCharsets.UTF_8
                                                .decode(each.record().value())
                                                .toString()));
            }
        }
        return values;
    }

    private void produce(String value) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.of("orders", null, value.getBytes(StandardCharsets.UTF_8)))
                    .join();
        }
    }

    /// Runs `change` while a producer writes, and checks that each record is stored once.
    private void whileProducing(Runnable change) {
        var isDone = new AtomicBoolean();
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            Supplier<Integer> load =
                    () -> {
                        int count = 0;
                        for (; !isDone.get(); count++) {
                            producer.send(
                                            ProducerRecord.of("orders", null, new byte[] {'x'})
                                                    .withPartition(count % 4))
                                    .join();
                        }
                        return count;
                    };
            var sent = CompletableFuture.supplyAsync(load, Thread::startVirtualThread);
            try {
                change.run();
            } finally {
                isDone.set(true);
            }
            int count = sent.join();
            assertThat(read()).isNotEmpty().hasSize(count);
        }
    }
}

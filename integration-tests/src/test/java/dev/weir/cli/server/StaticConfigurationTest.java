// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.cluster.controller.FormationClient;
import dev.weir.broker.cluster.formation.core.FormationState;
import dev.weir.cli.CliRunResult;
import dev.weir.cli.ClusterOperator;
import dev.weir.common.Endpoint;
import dev.weir.metadata.quorum.MetadataQuorum;

import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Tests clusters that form from the nodes' configuration alone, without an operator formatting
/// their storage first. See `docs/guides/containers.md`.
@Tag("commands")
class StaticConfigurationTest {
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

    /// The first pod's volume is wiped, and it starts a second cluster (rancher/k3k #836). Reported
    /// in nats-io/k8s #622.
    @Test
    void formsOnceAllNodesRunAndReplacesTheVoterOfALostVolume() throws IOException {
        operator.configureStatically(3, 3);
        cluster.startWithoutWaiting(1, 2);
        awaitWaitingFor(1, 3);
        assertThat(probe(1, "startup")).isEqualTo("ok");
        assertThat(probe(1, "liveness")).isEqualTo("ok");
        assertThat(probe(1, "readiness")).contains("not joined");

        cluster.start(3);
        awaitReady(1, 2, 3);
        operator.run("topic create orders").succeeded();
        var lostId = directoryId(1);
        operator.loseDisk(1);
        cluster.startWithoutWaiting(1);
        awaitReady(1);

        // Readiness alone must be enough to stop the next node.
        cluster.stop(2);
        operator.runOn(1, "topic create later --replication-factor 2").succeeded();
        assertThat(operator.runOn(1, "topic list").succeeded()).contains("orders");
        assertThat(operator.runOn(3, "cluster quorum").succeeded())
                .contains(directoryId(1))
                .doesNotContain(lostId);
    }

    @Test
    void twoEmptyNodesDoNotFormASecondClusterAndRejoinAfterQuorumRecovery() throws IOException {
        startWithTopic(3, 3);
        operator.loseDisk(1);
        operator.loseDisk(2);
        cluster.stop(3);

        cluster.startWithoutWaiting(1, 2);
        awaitWaitingFor(1, 3);
        cluster.startWithoutWaiting(3);
        awaitSameInitialVoters(1, 3);
        awaitSameInitialVoters(2, 3);
        assertThat(probe(1, "readiness")).contains("not joined");

        cluster.stopAll();
        CliRunResult.of("recover-quorum --execute --config " + operator.file(3)).succeeded();
        cluster.start(1, 2, 3);
        operator.run("cluster voters 1,2,3").succeeded();
        awaitReady(1, 2, 3);
        assertThat(operator.runOn(1, "topic list").succeeded()).contains("orders");
    }

    /// After a full outage, the others cannot start while the first pod is down (sorintlab/stolon
    /// #705).
    @Test
    void restartsWithAMajorityAndTakesBackAVolumeThatWasNotMounted() throws IOException {
        startWithTopic(3, 3);
        cluster.stopAll();
        cluster.start(2, 3);

        var volume =
                Files.move(operator.dataDir(1), operator.dataDir(1).resolveSibling("unmounted"));
        cluster.start(1);
        awaitReady(1);
        operator.loseDisk(1);
        Files.move(volume, operator.dataDir(1));
        cluster.start(1);

        awaitReady(1);
        operator.awaitHealthy();
        assertThat(operator.runOn(2, "cluster quorum").succeeded()).contains(directoryId(1));
    }

    /// Scaling from three pods to five breaks the quorum (bitnami/charts #17459).
    @Test
    void addedNodeIsAnObserverAndPreventsASecondCluster() throws IOException {
        startWithTopic(1, 2);
        operator.awaitVoters(1);

        operator.set(1, "cluster.bootstrap", operator.get(2, "internal.listen.address"));
        operator.loseDisk(1);
        cluster.startWithoutWaiting(1);

        awaitSameInitialVoters(1, 2);
    }

    @Test
    void healthGivesANoticeUntilAnAddedNodeIsListed() {
        operator.configureStatically(1, 2);
        var address = operator.get(2, "internal.listen.address");
        operator.set(2, "cluster.bootstrap", address);
        cluster.start(1, 2);
        operator.awaitHealthy();

        await(() -> operator.runOn(1, "cluster health --output json").out(), "NODES_NOT_LISTED");
        assertThat(operator.runOn(1, "explain cluster").out())
                .contains("does not list node 2", address);
        assertThat(operator.runOn(2, "explain cluster").succeeded())
                .doesNotContain("does not list");
    }

    @Test
    void emptyNodeWithAnotherClusterIdFailsAsMisconfigured() {
        operator.configureStatically(3, 3);
        operator.set(3, "cluster.id", UUID.randomUUID().toString());
        cluster.startWithoutWaiting(1, 2);

        assertThatThrownBy(() -> cluster.start(3))
                .hasMessageContaining("belongs to cluster " + operator.get(1, "cluster.id"))
                .extracting(ServerExitCode::of)
                .isEqualTo(78);
    }

    @Test
    void corruptMetadataFileFailsWithCode78AndTheRemedyRestoresTheVoter() throws IOException {
        startWithTopic(3, 3);
        cluster.stop(1);
        var metadata = operator.dataDir(1).resolve("metadata");
        var vote = metadata.resolve("raft", operator.get(1, "cluster.id"), "current", "raft-meta");
        Files.writeString(vote, Files.readString(vote).replace("term=", "term=9"));

        assertThatThrownBy(() -> cluster.start(1))
                .hasMessageContainingAll(vote + " is corrupt", "#a-metadata-file-is-corrupt")
                .extracting(ServerExitCode::of)
                .isEqualTo(78);

        Files.move(metadata, operator.directory().resolve("corrupt-metadata"));
        cluster.start(1);
        operator.awaitReady();
    }

    @Test
    void startsOnAVolumeWithLostAndFoundAfterAnInterruptedFormat() throws IOException {
        operator.configureStatically(1, 1);
        var metadata = operator.dataDir(1).resolve("metadata");
        MetadataQuorum.format(metadata, UUID.fromString(operator.get(1, "cluster.id")), 1);
        Files.createDirectory(operator.dataDir(1).resolve("lost+found"));
        Files.createDirectory(metadata.resolve("lost+found"));
        Files.delete(metadata.resolve("meta.properties"));
        assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining("is not empty (raft)");

        Files.createFile(metadata.resolve("meta.properties.tmp"));
        cluster.start(1);

        awaitReady(1);
    }

    @Test
    void nodeWithPartitionsButNoMetadataDoesNotFormACluster() throws IOException {
        startWithTopic(1, 1);
        operator.run("bench produce --topic orders --records 1").succeeded();
        cluster.stop(1);
        Files.delete(operator.dataDir(1).resolve("initial-voters"));
        Files.move(
                operator.dataDir(1).resolve("metadata"),
                operator.dataDir(1).resolveSibling("lost"));

        cluster.startWithoutWaiting(1);

        var client =
                new FormationClient(
                        address ->
                                NettyChannelBuilder.forTarget(address.toString())
                                        .usePlaintext()
                                        .build());
        assertThat(
                        client.describe(Endpoint.parse(operator.get(1, "internal.listen.address")))
                                .join())
                .contains(
                        new FormationState.Formed(
                                UUID.fromString(operator.get(1, "cluster.id")), List.of()));
    }

    @Test
    void firstNodeOfAGrownClusterDoesNotElectItselfAfterItsHistoryIsDiscarded() {
        operator.configureStatically(1, 3);
        cluster.start(1, 2, 3);
        operator.run("topic create orders").succeeded();
        assertThat(operator.run("cluster voters 1,2,3").err()).contains("add cluster.bootstrap");
        cluster.stop(1);
        var voters =
                IntStream.of(1, 2, 3)
                        .mapToObj(
                                id ->
                                        id
                                                + "@"
                                                + operator.get(id, "quorum.listen.address")
                                                + ":"
                                                + directoryId(id))
                        .toList();

        CliRunResult.of(
                        "discard-history --execute --config %s --override quorum.voters=%s"
                                .formatted(operator.file(1), String.join(",", voters)))
                .succeeded();
        cluster.start(1);

        assertThat(operator.runOn(1, "topic list").succeeded()).contains("orders");
    }

    @Test
    void grownClusterIsNotReadyWithOneVoterAndNeitherAreItsObserversWithoutIt() {
        operator.configureStatically(1, 3);
        cluster.start(1, 2, 3);
        await(() -> operator.run("cluster health").out(), "to correct: weir cluster voters 1,2,3");
        assertThat(operator.run("cluster health --output json").out())
                .contains("\"ready\":false", "TOO_FEW_VOTERS", "\"quorumSurvives\":false");
        awaitReady(2);

        cluster.stop(1);
        await(() -> probe(2, "readiness"), "receives no metadata");
        cluster.start(1);
        awaitReady(1, 2, 3);

        operator.run("cluster voters 1,2,3").succeeded();
        operator.awaitReady();
        await(() -> operator.run("cluster health").out(), "loss of any one node: yes");
    }

    private void startWithTopic(int initialCount, int count) {
        var ids = IntStream.rangeClosed(1, count).toArray();
        operator.configureStatically(initialCount, count);
        cluster.start(ids);
        operator.run("topic create orders").succeeded();
        operator.awaitHealthy();
    }

    private String directoryId(int id) {
        return MetadataQuorum.identityOf(operator.dataDir(id).resolve("metadata"))
                .orElseThrow()
                .directoryId()
                .toString();
    }

    private void awaitSameInitialVoters(int id, int survivor) {
        var file = operator.dataDir(id).resolve("initial-voters");
        await(() -> String.valueOf(Files.exists(file)), "true");
        assertThat(file)
                .hasSameTextualContentAs(operator.dataDir(survivor).resolve("initial-voters"));
    }

    /// Waits until a node tells its clients that only one other node is missing.
    private void awaitWaitingFor(int id, int missing) {
        var channel =
                NettyChannelBuilder.forTarget(operator.get(id, "listen.address"))
                        .usePlaintext()
                        .build();
        try {
            var stub = MetadataServiceGrpc.newBlockingStub(channel);
            await(
                    () ->
                            String.valueOf(
                                    catchThrowable(
                                            () ->
                                                    stub.listTopics(
                                                            ListTopicsRequest
                                                                    .getDefaultInstance()))),
                    "are running: "
                            + operator.get(missing, "internal.listen.address")
                            + " does not respond");
        } finally {
            channel.shutdownNow();
        }
    }

    private void awaitReady(int... ids) {
        Arrays.stream(ids).forEach(id -> await(() -> probe(id, "readiness"), "ok"));
    }

    private static void await(Supplier<String> text, String expected) {
        CliRunResult.await(
                () -> new CliRunResult(0, text.get(), ""), out -> out.contains(expected));
    }

    private String probe(int id, String name) {
        var uri = URI.create("http://" + operator.get(id, "metrics.address") + "/health/" + name);
        try (var http = HttpClient.newHttpClient()) {
            return http.sendAsync(
                            HttpRequest.newBuilder(uri).build(),
                            HttpResponse.BodyHandlers.ofString())
                    .join()
                    .body()
                    .strip();
        }
    }
}

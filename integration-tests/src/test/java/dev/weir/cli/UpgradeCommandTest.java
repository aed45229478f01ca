// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AcknowledgeLossRequest;
import dev.weir.api.v1.SkippedRecordsRef;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.node.BrokerStartException;
import dev.weir.client.ClientException;
import dev.weir.client.WeirClient;
import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.testkit.FreePorts;

import io.grpc.netty.NettyServerBuilder;

import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;

/// Tests `weir cluster upgrade`, which finalizes an upgrade by raising the cluster's feature level
/// (like Kafka's `metadata.version`). To imitate a cluster that another Weir version created, the
/// tests edit the node's metadata snapshot.
@Tag("commands")
class UpgradeCommandTest {
    private static final int MIN_LEVEL = FeatureLevels.MIN_WEIR_VERSION_LEVEL;
    private static final int MAX_LEVEL = FeatureLevels.MAX_WEIR_VERSION_LEVEL;

    @TempDir private Path directory;

    private static CliRunResult run(TestNode node, String line) {
        return CliRunResult.of(line + " --bootstrap 127.0.0.1:" + node.node().port());
    }

    private static void editSnapshot(TestNode node, UnaryOperator<ClusterImage> edit) {
        try (var files = Files.walk(node.config().metadataDir())) {
            var snapshot =
                    files.filter(
                                    file ->
                                            file.getFileName()
                                                    .toString()
                                                    .matches("snapshot\\.\\d+_\\d+"))
                            .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
                            .orElseThrow();
            var image =
                    ImageSnapshotCodec.read(new ByteArrayInputStream(Files.readAllBytes(snapshot)));
            try (var out = Files.newOutputStream(snapshot)) {
                ImageSnapshotCodec.write(edit.apply(image), out);
            }
            MD5FileUtil.computeAndSaveMd5ForFile(snapshot.toFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ClusterImage withLevel(ClusterImage image, int level) {
        return new ClusterImage(
                image.offset(),
                image.activation(),
                image.features().plus(FeatureLevelSet.WEIR_VERSION, level),
                image.topics(),
                image.brokers(),
                image.configs(),
                image.security(),
                image.nextProducerId());
    }

    private static ClusterImage withOldNode(ClusterImage image, int port) {
        var address = new Endpoint("127.0.0.1", port);
        return image.with(
                List.of(
                        new BrokerRegistered(
                                new BrokerRegistration(
                                        2,
                                        UUID.randomUUID(),
                                        image.brokers().lastRegistrationNumber() + 1,
                                        address,
                                        address,
                                        Optional.empty(),
                                        List.of(UUID.randomUUID()),
                                        1,
                                        MIN_LEVEL))));
    }

    private static void assertRefused(CliRunResult result, String... parts) {
        assertThat(result.exitCode()).isOne();
        assertThat(result.err().lines().filter(line -> !line.startsWith("waiting:")))
                .singleElement()
                .asString()
                .contains(parts);
    }

    private static void assertAcknowledgementOfSkippedRecordsIsRefused(TestNode node) {
        var skipped =
                SkippedRecordsRef.newBuilder()
                        .setGroup("billing")
                        .setTopic(TopicRef.newBuilder().setName("orders"))
                        .setEndOffset(1);
        var request = AcknowledgeLossRequest.newBuilder().addSkipped(skipped).build();
        try (var client = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            assertThatThrownBy(() -> client.admin().acknowledgeLoss(request))
                    .isInstanceOfSatisfying(
                            ClientException.class,
                            e -> assertThat(e.reason()).isEqualTo("FEATURE_LEVEL_TOO_LOW"));
        }
    }

    /// A coordinator of release 0.1.0 finds a schema only by its stored text.
    @Test
    void draftOfAJsonSchemaIsInferredOnlyAfterTheUpgrade(@TempDir Path files) throws IOException {
        var tuple = Files.writeString(files.resolve("a.schema.json"), "{\"prefixItems\":[false]}");
        try (var node = TestCluster.singleNode(directory)) {
            run(node, "topic create orders").succeeded();
            node.restart(
                    () ->
                            editSnapshot(
                                    node, image -> withLevel(image, FeatureLevels.LEVEL_14 - 1)));
            var registered = run(node, "schema register early " + tuple).succeeded();

            run(node, "cluster upgrade --finalize --yes").succeeded();

            assertThat(run(node, "schema register early " + tuple).succeeded())
                    .isEqualTo(registered);
            assertThat(run(node, "schema get early").succeeded()).doesNotContain("2020-12");
            run(node, "schema register late " + tuple).succeeded();
            assertThat(run(node, "schema get late").succeeded()).contains("2020-12");
        }
    }

    /// A downgrade is unexpectedly impossible after the level was raised:
    /// <https://issues.apache.org/jira/browse/KAFKA-15537>
    @Test
    void finalizesOnlyWithoutOldNodesAndAfterConfirmation() {
        try (var node = TestCluster.singleNode(directory)) {
            run(node, "topic create orders").succeeded();
            node.restart(
                    () ->
                            editSnapshot(
                                    node,
                                    image ->
                                            withOldNode(
                                                    withLevel(image, MIN_LEVEL),
                                                    FreePorts.next())));

            assertThat(run(node, "cluster upgrade").succeeded())
                    .containsPattern("2 +- +- +1 to 13 +down +needed")
                    .contains(
                            "feature level 13",
                            "level 14 enables",
                            "next: start node 2, which is down");
            assertRefused(
                    run(node, "cluster upgrade --finalize --yes"),
                    "UPGRADE_INCOMPLETE",
                    "node 2 (down)");

            run(node, "cluster remove-broker 2").succeeded();
            var encrypt = "cluster config --config remote.storage.sse=AES256";
            assertRefused(run(node, encrypt), "INVALID_CONFIG", "needs feature level 14");
            assertAcknowledgementOfSkippedRecordsIsRefused(node);
            assertRefused(
                    run(node, "cluster upgrade --finalize"),
                    "older versions would no longer start",
                    "--yes");
            assertThat(run(node, "cluster upgrade --strict --output json").succeeded())
                    .contains("\"featureLevel\":13,", "\"nextStep\":\"finalize\"");

            assertThat(run(node, "cluster upgrade --finalize --yes").succeeded())
                    .contains("raised from 13 to " + MAX_LEVEL);
            run(node, encrypt).succeeded();
            assertThat(run(node, "cluster upgrade --finalize").succeeded())
                    .contains("already " + MAX_LEVEL);
            assertThat(run(node, "cluster upgrade").succeeded())
                    .contains("the upgrade is complete");
            try (var client = WeirClient.connect("127.0.0.1:" + node.node().port())) {
                assertThatThrownBy(() -> client.admin().finalizeUpgrade(0, false))
                        .hasMessageContaining("cannot be lowered");
            }
        }
    }

    /// The older node offers none of the calls of the check, like the first builds.
    /// <https://github.com/cockroachdb/cockroach/issues/24546>
    @Test
    void nodeChangesNoFileWhileAnOlderNodeRunsAndMigratesAfterItHasStopped() throws Exception {
        var loopback = new InetSocketAddress("127.0.0.1", 0);
        var older = NettyServerBuilder.forAddress(loopback).build().start();
        try (var node = TestCluster.singleNode(directory)) {
            run(node, "topic create orders").succeeded();
            stopBelowBaseline(node, image -> withOldNode(withLevel(image, 12), older.getPort()));

            assertStartChangesNoFile(
                    node, "at feature level 12", ":" + older.getPort(), "stop all nodes");

            older.shutdownNow().awaitTermination();
            node.restart();
            assertThat(run(node, "cluster upgrade").succeeded()).contains("feature level 13");
            assertThat(run(node, "topic list").succeeded()).contains("orders");
        } finally {
            older.shutdownNow();
        }
    }

    @Test
    void nodeChangesNoFileWhileAClientsTopicHasTheNameOfTheRegistry() throws IOException {
        try (var node = TestCluster.singleNode(directory)) {
            run(node, "schema raise-next-id 5").succeeded();
            stopBelowBaseline(node, image -> withLevel(image, 11));

            assertStartChangesNoFile(node, "__weir_schemas", "with the previous version");
        }
    }

    private static void stopBelowBaseline(TestNode node, UnaryOperator<ClusterImage> edit)
            throws IOException {
        node.close();
        editSnapshot(node, edit);
        Files.delete(node.config().dataDir().resolve("baseline"));
    }

    private void assertStartChangesNoFile(TestNode node, String... parts) throws IOException {
        var before = describeFiles();
        assertThatThrownBy(node::restart)
                .isInstanceOf(BrokerStartException.class)
                .hasMessageContainingAll(parts);
        assertThat(describeFiles()).isEqualTo(before);
    }

    private List<String> describeFiles() throws IOException {
        var files = new ArrayList<String>();
        try (var paths = Files.walk(directory)) {
            for (var path : paths.sorted().toList()) {
                files.add(path + " " + Files.size(path) + " " + Files.getLastModifiedTime(path));
            }
        }
        return files;
    }

    @Test
    void nodeNamesTheLevelThatItsVersionLacks() {
        var node = TestCluster.singleNode(directory);
        node.close();
        editSnapshot(node, image -> withLevel(image, MAX_LEVEL + 1));

        assertThatThrownBy(() -> BrokerNode.start(node.config(), (_, _) -> {}))
                .isInstanceOf(BrokerStartException.class)
                .hasMessageContaining("install a version that supports level " + (MAX_LEVEL + 1))
                .hasMessageNotContaining("\n");
    }
}

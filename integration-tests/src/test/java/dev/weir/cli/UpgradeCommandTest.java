// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.broker.TestTransactionalProducer.CALLER;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.node.BrokerStartException;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;
import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.FeatureLevelSet;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;

/// Tests `weir cluster upgrade`, which finalizes an upgrade by raising the cluster's feature level
/// (like Kafka's `metadata.version`). To imitate a cluster that another Weir version created, the
/// tests edit the node's metadata snapshot.
@Tag("long")
class UpgradeCommandTest {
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

    private static ClusterImage withStoppedOldNode(ClusterImage image) {
        var nowhere = new Endpoint("127.0.0.1", 1);
        return image.with(
                List.of(
                        new BrokerRegistered(
                                new BrokerRegistration(
                                        2,
                                        UUID.randomUUID(),
                                        image.brokers().lastRegistrationNumber() + 1,
                                        nowhere,
                                        nowhere,
                                        Optional.empty(),
                                        List.of(UUID.randomUUID()),
                                        1,
                                        2))));
    }

    private static void assertRefused(CliRunResult result, String... parts) {
        assertThat(result.exitCode()).isOne();
        assertThat(result.err().lines().filter(line -> !line.startsWith("waiting:")))
                .singleElement()
                .asString()
                .contains(parts);
    }

    @Test
    void restoreOfGroupFilterIsRefusedBeforeItChangesAnything(@TempDir Path backup) {
        try (var node = TestCluster.singleNode(directory)) {
            run(node, "topic create orders").succeeded();
            run(node, "group config large --config filter=offset>1").succeeded();
            run(node, "backup create " + backup).succeeded();
            run(node, "group config large --remove-config filter").succeeded();
            try (var client = WeirClient.connect(node.address())) {
                client.admin().deleteTopic("orders");
            }
            int level = FeatureLevels.GROUP_FILTERS_LEVEL - 1;
            node.restart(() -> editSnapshot(node, image -> withLevel(image, level)));

            var restore = run(node, "backup restore " + backup);

            assertThat(restore.exitCode()).isOne();
            assertThat(restore.err()).contains("group large has a filter", "level " + level);
            assertThat(run(node, "topic list").succeeded()).doesNotContain("orders");
        }
    }

    @Test
    void shareGroupsWaitForTheirFeatureLevel(@TempDir Path backup) {
        try (var node = TestCluster.singleNode(directory)) {
            var create = "queue reset-offsets workers --topic jobs --to-latest";
            for (var line :
                    List.of(
                            "topic create jobs",
                            create,
                            "backup create " + backup,
                            "queue delete workers",
                            "topic delete jobs")) {
                run(node, line).succeeded();
            }
            int level = FeatureLevels.SHARE_GROUPS_LEVEL - 1;
            node.restart(() -> editSnapshot(node, image -> withLevel(image, level)));

            assertThat(offersShareFetch(node)).isFalse();
            run(node, "schema list").succeeded();
            assertThat(run(node, "schema raise-next-id 5").err()).contains("feature level 12");
            assertThat(run(node, "backup restore " + backup).err()).contains("level " + level);
            assertThat(run(node, "topic list").succeeded()).doesNotContain("jobs");
            assertThat(run(node, "queue list").succeeded()).doesNotContain("workers");
            try (var client = WeirClient.connect(node.address())) {
                assertThat(client.worker(WorkerConfig.of("workers", "jobs"), _ -> {}).terminated())
                        .failsWithin(Duration.ofMinutes(1))
                        .withThrowableThat()
                        .withMessageContaining("weir cluster upgrade --finalize");
            }

            run(node, "cluster upgrade --finalize --yes").succeeded();

            assertThat(offersShareFetch(node)).isTrue();
            run(node, "schema raise-next-id 5").succeeded();
            run(node, "backup restore " + backup).succeeded();
            assertThat(run(node, "queue list").succeeded()).contains("workers");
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

    private static boolean offersShareFetch(TestNode node) {
        try (var kafka = new RawKafkaClient(node.node().port(), InetAddress.getLoopbackAddress())) {
            var response =
                    kafka.call(
                            KafkaApi.API_VERSIONS,
                            0,
                            new ApiVersionsRequestData(),
                            new ApiVersionsResponseData());
            return response.apiKeys().find(KafkaApi.SHARE_FETCH.key()) != null;
        }
    }

    @Test
    void kafkaClientsAreOfferedAllOrNoneOfTheTransactionApis() {
        try (var node = TestCluster.singleNode(directory)) {
            run(node, "topic create orders").succeeded();
            node.restart(
                    () ->
                            editSnapshot(
                                    node,
                                    image ->
                                            withLevel(
                                                    image, FeatureLevels.TRANSACTIONS_LEVEL - 1)));
            try (var kafka =
                    new RawKafkaClient(node.node().port(), InetAddress.getLoopbackAddress())) {
                var init =
                        new InitProducerIdRequestData()
                                .setTransactionalId("early")
                                .setTransactionTimeoutMs(1_000);
                assertThat(
                                kafka.call(
                                                KafkaApi.INIT_PRODUCER_ID,
                                                5,
                                                init,
                                                new InitProducerIdResponseData())
                                        .errorCode())
                        .isEqualTo(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code());
                assertThat(transactionSupport(kafka)).containsExactly("PRODUCE 11");

                run(node, "cluster upgrade --finalize --yes").succeeded();

                assertThat(transactionSupport(kafka))
                        .containsExactly(
                                "PRODUCE 12",
                                "END_TXN 5",
                                "TXN_OFFSET_COMMIT 5",
                                "transaction.version 2");
            }
        }
    }

    /// Returns the four things by which Kafka clients detect KIP-890 part 2, as far as they are
    /// offered.
    private static List<String> transactionSupport(RawKafkaClient kafka) {
        var request =
                new ApiVersionsRequestData()
                        .setClientSoftwareName("test")
                        .setClientSoftwareVersion("1");
        var response = kafka.call(KafkaApi.API_VERSIONS, 3, request, new ApiVersionsResponseData());
        var offered = new ArrayList<String>();
        for (var api : List.of(KafkaApi.PRODUCE, KafkaApi.END_TXN, KafkaApi.TXN_OFFSET_COMMIT)) {
            Optional.ofNullable(response.apiKeys().find(api.key()))
                    .ifPresent(found -> offered.add(api + " " + found.maxVersion()));
        }
        Optional.ofNullable(response.finalizedFeatures().find("transaction.version"))
                .ifPresent(found -> offered.add(found.name() + " " + found.maxVersionLevel()));
        return offered;
    }

    @Test
    void finalizesOnlyWithoutOldNodesAndAfterConfirmation() {
        try (var node = TestCluster.singleNode(directory)) {
            run(node, "topic create orders").succeeded();
            node.restart(
                    () -> editSnapshot(node, image -> withStoppedOldNode(withLevel(image, 1))));

            assertThat(run(node, "cluster upgrade").succeeded())
                    .containsPattern("2 +- +- +1 to 2 +down +needed")
                    .contains(
                            "feature level 1",
                            "level 3 enables partition reassignment",
                            "level 4 enables users, ACLs and quotas",
                            "level 5 enables transactions",
                            "next: start node 2, which is down");
            assertRefused(
                    run(node, "cluster upgrade --finalize --yes"),
                    "UPGRADE_INCOMPLETE",
                    "node 2 (down)");
            assertRefused(
                    run(node, "cluster reassign orders --to 1,2"),
                    "FEATURE_LEVEL_TOO_LOW",
                    "weir cluster upgrade --finalize");

            assertRefused(
                    run(node, "acl grant alice --read orders"), "FEATURE_LEVEL_TOO_LOW", "level 4");
            assertThat(run(node, "acl list --output json").succeeded()).contains("[]");

            var transactions = TestTransactionalProducer.serviceOf(node.node());
            assertThatThrownBy(transactions.findCoordinator("early", CALLER)::join)
                    .hasMessageContaining("feature level 5");
            assertThatThrownBy(transactions.init("early", 1_000, Optional.empty(), CALLER)::join)
                    .hasMessageContaining("feature level 5");
            assertRefused(run(node, "topic describe __transaction_state"), "on first use");

            run(node, "cluster remove-broker 2").succeeded();
            assertRefused(
                    run(node, "cluster upgrade --finalize"),
                    "older versions would no longer start",
                    "--yes");
            assertThat(run(node, "cluster upgrade --strict --output json").succeeded())
                    .contains("\"featureLevel\":1,", "\"nextStep\":\"finalize\"");

            assertThat(run(node, "cluster upgrade --finalize --yes").succeeded())
                    .contains("raised from 1 to " + MAX_LEVEL);
            run(node, "acl grant alice --read orders --transactional-id billing*").succeeded();
            assertThat(run(node, "acl list").succeeded())
                    .containsPattern("(?i)write.*billing|billing.*write");
            assertThat(transactions.init("early", 1_000, Optional.empty(), CALLER).join().epoch())
                    .isZero();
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

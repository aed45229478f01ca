// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.TopicPartition;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Tests that groups, transactional ids and topics count against the resource limits of the user
/// who created them. This must hold even if another node forwarded the user's request, and after a
/// restart of all nodes.
@Tag("services")
class StateOwnersTest {

    @Test
    void stateIsChargedToItsUserBeforeAndAfterARestart(@TempDir Path directory) throws Exception {
        try (var cluster = new AclCluster(directory)) {
            cluster.createAcls(
                    "* ALLOW ALL TOPIC *", "* ALLOW ALL GROUP *", "* ALLOW ALL TRANSACTIONAL_ID *");
            useKafkaProtocol(cluster);
            try (var client = cluster.connect("alter")) {
                client.admin()
                        .alterGroupOffsets("altered", Map.of(new TopicPartition("orders", 0), 0L));
            }
            try (var client = cluster.connect("stream");
                    var consumer =
                            client.consumer(
                                    ConsumerConfig.builder("joined").topics("orders").build())) {
                await("the member is charged")
                        .until(
                                () ->
                                        consumer.poll(Duration.ofMillis(100)).isEmpty()
                                                && owners(cluster, "consumer-groups")
                                                        .contains(ResourceOwner.user("stream")));
            }
            awaitOwners(cluster);

            cluster.nodes.stopAll();
            cluster.nodes.startAll();

            awaitOwners(cluster);
        }
    }

    private static void useKafkaProtocol(AclCluster cluster) throws Exception {
        var config = cluster.kafkaConfig(cluster.profile("kafka"), AclCluster.GATEWAY);
        try (var admin = Admin.create(config)) {
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 3))).all().get();
            cluster.nodes.awaitMetadataSync();
            var partition = new org.apache.kafka.common.TopicPartition("orders", 0);
            admin.alterConsumerGroupOffsets(
                            "committed", Map.of(partition, new OffsetAndMetadata(0)))
                    .all()
                    .get();
        }
        var transactional = new HashMap<>(config);
        transactional.put("transactional.id", "billing");
        try (var producer =
                new KafkaProducer<>(
                        transactional, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
        }
    }

    private static void awaitOwners(AclCluster cluster) {
        var kafka = ResourceOwner.user("kafka");
        await("the owners are reported")
                .untilAsserted(
                        () -> {
                            assertThat(owners(cluster, "consumer-groups"))
                                    .contains(kafka, ResourceOwner.user("alter"))
                                    .allMatch(owner -> owner.kind() == ResourceOwner.Kind.USER);
                            assertThat(owners(cluster, "transactional-ids")).containsOnly(kafka);
                            assertThat(owners(cluster, "topics")).containsOnly(kafka);
                        });
    }

    private static List<ResourceOwner> owners(AclCluster cluster, String resource) {
        return cluster.nodes.runningIds().stream()
                .flatMap(id -> cluster.nodes.node(id).resourceUsage().snapshot().stream())
                .filter(usage -> usage.resource().equals(resource))
                .flatMap(usage -> usage.owners().stream())
                .map(FairShare.Holding::owner)
                .toList();
    }
}

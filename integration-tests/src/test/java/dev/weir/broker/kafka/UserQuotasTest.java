// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Tests that an authenticated user's traffic counts against one quota, whichever protocol or
/// credential it uses, and that other users are not affected.
@Tag("long")
@Timeout(60)
class UserQuotasTest {

    private static final String TOPIC = "orders";
    private static final String VALUE = "x".repeat(1_000);

    private final TestCertificates authority = new TestCertificates();

    @Test
    void userSharesQuotaAcrossProtocolsAndCredentialsButNotWithOthers(@TempDir Path directory)
            throws Exception {
        var tls = authority.node(directory.resolve("tls"), 1);
        try (var node =
                        TestCluster.singleNode(
                                directory,
                                Map.of(
                                        "tls.dir",
                                        tls.toString(),
                                        "auto.create.topics.enable",
                                        "true"));
                var admin = connect(node, authority.superUser(directory.resolve("admin")));
                var alice = connect(node, authority.user(directory.resolve("alice"), "alice"));
                var bob = connect(node, authority.user(directory.resolve("bob"), "bob"));
                var adminProducer = admin.producer(ProducerConfig.DEFAULT);
                var aliceProducer = alice.producer(ProducerConfig.DEFAULT);
                var bobProducer = bob.producer(ProducerConfig.DEFAULT)) {
            var security = admin.admin().security();
            var quota =
                    QuotaAlteration.newBuilder()
                            .setEntity(QuotaEntity.newBuilder().setDefaultUser(true));
            security.createUser("alice", "secret");
            security.createAcls(List.of(allowTopic()));
            security.alterQuotas(List.of(quota.clone().putSet("producer_byte_rate", 1).build()));
            produceWithPassword(node, tls);
            var record = ProducerRecord.ofUtf8(TOPIC, VALUE);

            var throttled = aliceProducer.send(record);
            bobProducer.send(record).get();
            adminProducer.send(record).get();
            adminProducer.send(record).get();

            assertThatThrownBy(() -> throttled.get(500, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);
            security.alterQuotas(List.of(quota.addRemove("producer_byte_rate").build()));
            assertThat(throttled.get().offset()).isEqualTo(4);
        }
    }

    private static void produceWithPassword(TestNode node, Path tls) throws Exception {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        "127.0.0.1:" + node.node().port(),
                        "security.protocol",
                        "SASL_SSL",
                        "ssl.truststore.type",
                        "PEM",
                        "ssl.truststore.location",
                        tls.resolve("ca.crt").toString(),
                        "sasl.mechanism",
                        "PLAIN",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.plain.PlainLoginModule required"
                                + " username=alice password=secret;");
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(TOPIC, VALUE))
                    .get();
        }
    }

    private static AclBinding allowTopic() {
        return AclBinding.newBuilder()
                .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                .setPatternType(AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .setResourceName(TOPIC)
                .setPrincipal("User:*")
                .setHost("*")
                .setOperation(AclOperation.ACL_OPERATION_ALL)
                .setPermission(AclPermission.ACL_PERMISSION_ALLOW)
                .build();
    }

    private static WeirClient connect(TestNode node, Path profile) {
        return WeirClient.connect(
                ConnectionConfig.ofProfile(profile)
                        .withBootstrapServers("127.0.0.1:" + node.node().port()));
    }
}

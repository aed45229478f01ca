// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/// Tests that one user cannot take all disk space: after the node starts to reject that user's
/// writes, there is still space for another user.
@Tag("full-disks")
class DiskShareIT {

    private static final int DISK_MIB = 600;
    private static final String TENANT = "mallory";

    private final List<LoopDeviceDisk> disks = new ArrayList<>();

    @TempDir private Path directory;

    @AfterEach
    void unmountDisks() {
        disks.forEach(LoopDeviceDisk::close);
    }

    @Test
    void userThatFillsTheDisksIsRejectedWhileAnotherContinues() throws Exception {
        for (int node = 1; node <= 3; node++) {
            disks.add(LoopDeviceDisk.mount(dataDirectory(node), DISK_MIB));
        }
        try (var cluster = new SecureProcessCluster(directory, "");
                var tenant = cluster.connect(cluster.profile(TENANT));
                var producer = producerWithoutRetries(cluster)) {
            cluster.grantOwnPrefix(TENANT);
            BystanderWorkload.prepare(cluster);
            createTopic(tenant, "mallory-large");

            awaitCluster("health names the tenant")
                    .atMost(Duration.ofMinutes(5))
                    .until(
                            () -> {
                                writeUntilRejected(producer, "mallory-large");
                                return cluster.healthFindingsAbout(TENANT).stream()
                                        .anyMatch(each -> each.startsWith("OWNER_AT_DISK_LIMIT"));
                            });
            createTopic(tenant, "mallory-new");
            writeUntilRejected(producer, "mallory-new");
            assertThat(cluster.node(1).logText()).doesNotContain("MiB must stay free");

            assertThat(cluster.admin().admin().explainCluster().toString())
                    .doesNotContain("DISK_FULL");
            try (var bystander = new BystanderWorkload(cluster)) {
                bystander.runOnce();
            }
            assertThat(cluster.healthFindingsAbout(BystanderWorkload.USER)).isEmpty();

            tenant.admin().deleteTopic("mallory-large");
            awaitCluster("the tenant can write again").until(() -> write(producer, "mallory-new"));
        }
    }

    private Path dataDirectory(int node) {
        return directory.resolve("node-" + node, "data");
    }

    private static KafkaProducer<byte[], byte[]> producerWithoutRetries(
            SecureProcessCluster cluster) {
        var config = cluster.kafkaConfig(cluster.profile(TENANT));
        config.putAll(Map.of("retries", 0, "enable.idempotence", false));
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static void createTopic(WeirClient client, String name) {
        client.admin().createTopic(new NewTopic(name, 1, 3, Map.of()), false);
    }

    private void writeUntilRejected(KafkaProducer<byte[], byte[]> producer, String topic)
            throws InterruptedException {
        boolean isStored = true;
        while (isStored) {
            isStored = write(producer, topic);
        }
    }

    /// Returns whether the record was stored.
    private boolean write(KafkaProducer<byte[], byte[]> producer, String topic)
            throws InterruptedException {
        try {
            producer.send(new ProducerRecord<>(topic, new byte[900_000])).get();
            return true;
        } catch (ExecutionException e) {
            assertThat(e).hasCauseInstanceOf(RetriableException.class);
            return false;
        }
    }
}

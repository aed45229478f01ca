// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import dev.weir.compare.clients.QueueClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/// Runs the workers of the work queue benchmark with `KafkaShareConsumer`, on Kafka or on Weir.
public record KafkaQueueClient(String bootstrap, String topic) implements QueueClient {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    @Override
    public void prepare(String group) {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        var change =
                new AlterConfigOp(
                        new ConfigEntry("share.auto.offset.reset", "earliest"),
                        AlterConfigOp.OpType.SET);
        try (var admin = Admin.create(Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap))) {
            var result = admin.incrementalAlterConfigs(Map.of(resource, List.of(change)));
            result.all().toCompletionStage().toCompletableFuture().join();
        }
    }

    @Override
    public Runnable startWorker(String group, int prefetch, Listener listener) {
        var isStopping = new AtomicBoolean();
        var stopped =
                CompletableFuture.runAsync(
                        () -> work(group, prefetch, listener, isStopping),
                        Thread.ofPlatform().daemon()::start);
        return () -> {
            isStopping.set(true);
            stopped.join();
        };
    }

    private void work(String group, int prefetch, Listener listener, AtomicBoolean isStopping) {
        var config = new HashMap<String, Object>();
        config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
        config.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        config.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, prefetch);
        // Otherwise a poll acquires whole batches, whatever the limit.
        config.put(ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG, "record_limit");
        try (var consumer =
                new KafkaShareConsumer<>(
                        config, new ByteBufferDeserializer(), new ByteBufferDeserializer())) {
            consumer.setAcknowledgementCommitCallback(
                    (offsets, error) -> report(offsets, error == null, listener));
            consumer.subscribe(List.of(topic));
            while (!isStopping.get()) {
                // Each poll accepts the records of the previous one.
                consumer.poll(POLL_TIMEOUT);
            }
        } catch (RuntimeException e) {
            listener.onFailure(e);
        }
    }

    private static void report(
            Map<TopicIdPartition, Set<Long>> offsets, boolean isConfirmed, Listener listener) {
        for (var entry : offsets.entrySet()) {
            for (long offset : entry.getValue()) {
                if (isConfirmed) {
                    listener.onAccepted(entry.getKey().partition(), offset);
                } else {
                    listener.onUnconfirmed();
                }
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.Subscription;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests a group with three kinds of member (Weir's client, Kafka's consumer and a plain gRPC stub)
/// while a partition leader is killed.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MixedProtocolGroupIT {

    private static final int PARTITIONS = 6;
    private static final int RECORDS = 6_000;

    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        cluster = ProcessCluster.start(directory, 3);
        client = cluster.connect();
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    /// How often each value was consumed, and which members consumed any.
    private static final class ConsumedRecords {

        private final Map<String, Integer> counts = new ConcurrentHashMap<>();
        private final Set<String> members = ConcurrentHashMap.newKeySet();
        private volatile boolean isStopping;

        void add(String member, String value) {
            members.add(member);
            counts.merge(value, 1, Integer::sum);
        }
    }

    @Test
    @Tag("services")
    void membersOfAllProtocolsShareGroupAndSurviveLeaderFailure() throws Exception {
        cluster.createTopic(client, "mixed", PARTITIONS);
        var consumed = new ConsumedRecords();
        var members = new ArrayList<Thread>();
        members.add(startMember(() -> runWeirConsumer(consumed)));
        members.add(startMember(() -> runKafkaConsumer(consumed)));
        members.add(startMember(() -> runStubConsumer(consumed)));
        awaitCluster("three members share the partitions")
                .until(
                        () -> {
                            var group = client.admin().describeGroup("three");
                            return group.getMembersCount() == 3
                                    && group.getPartitionsList().stream()
                                                    .filter(each -> !each.getOwner().isEmpty())
                                                    .count()
                                            == PARTITIONS;
                        });

        var all = IntStream.range(0, RECORDS).mapToObj(String::valueOf).collect(Collectors.toSet());
        try (var _ = VerifiableWorkload.startInBackground(cluster, client);
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < RECORDS; i++) {
                var value = String.valueOf(i).getBytes(StandardCharsets.UTF_8);
                producer.send(ProducerRecord.of("mixed", value, value));
                if (i == RECORDS / 2) {
                    producer.flush(Duration.ofSeconds(30));
                    cluster.node(cluster.leader(client, "mixed", 0)).kill();
                }
            }
            producer.flush(Duration.ofSeconds(30));
            awaitCluster("all records are consumed")
                    .until(() -> consumed.counts.keySet().containsAll(all));
        }
        consumed.isStopping = true;
        for (var member : members) {
            member.join(TimeUnit.SECONDS.toMillis(30));
        }

        assertThat(consumed.counts.keySet()).isEqualTo(all);
        assertThat(consumed.members).containsExactlyInAnyOrder("client", "kafka", "stub");
    }

    private static Thread startMember(Runnable work) {
        return Thread.ofPlatform().daemon().start(work);
    }

    private void runWeirConsumer(ConsumedRecords consumed) {
        try (var memberClient = cluster.connect();
                var consumer =
                        memberClient.consumer(
                                ConsumerConfig.builder("three")
                                        .topics("mixed")
                                        .manualCommit()
                                        .build())) {
            while (!consumed.isStopping) {
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    consumed.add("client", new String(record.record().valueBytes()));
                }
                consumer.commitSync();
            }
        }
    }

    private void runKafkaConsumer(ConsumedRecords consumed) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        cluster.bootstrap(),
                        "group.id",
                        "three",
                        "group.protocol",
                        "consumer",
                        "enable.auto.commit",
                        false,
                        "auto.offset.reset",
                        "earliest");
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("mixed"));
            while (!consumed.isStopping) {
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    consumed.add("kafka", record.value());
                }
                consumer.commitSync();
            }
        }
    }

    /// Consumes with only the generated gRPC stubs, as an application in any language could.
    private void runStubConsumer(ConsumedRecords consumed) {
        var addresses = cluster.bootstrap().split(",", -1);
        for (int attempt = 0; !consumed.isStopping; attempt++) {
            var channel =
                    Grpc.newChannelBuilder(
                                    addresses[attempt % addresses.length],
                                    InsecureChannelCredentials.create())
                            .build();
            try {
                consume(consumed, channel);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static void consume(ConsumedRecords consumed, ManagedChannel channel) {
        BlockingQueue<List<ByteString>> values = new LinkedBlockingQueue<>();
        BlockingQueue<Long> deliveries = new LinkedBlockingQueue<>();
        var requests =
                GroupServiceGrpc.newStub(channel)
                        .consume(
                                new StreamObserver<ConsumeResponse>() {
                                    @Override
                                    public void onNext(ConsumeResponse delivery) {
                                        deliveries.add(delivery.getDeliveryId());
                                        values.add(
                                                delivery.getRecordsList().stream()
                                                        .map(record -> record.getValue())
                                                        .toList());
                                    }

                                    @Override
                                    public void onError(Throwable cause) {
                                        onCompleted();
                                    }

                                    @Override
                                    public void onCompleted() {
                                        deliveries.add(-1L);
                                        values.add(List.of());
                                    }
                                });
        var subscription = Subscription.newBuilder().addTopics("mixed");
        var start = ConsumeStart.newBuilder().setGroup("three").setSubscription(subscription);
        requests.onNext(ConsumeRequest.newBuilder().setStart(start).build());
        while (!consumed.isStopping) {
            try {
                var next = values.poll(200, TimeUnit.MILLISECONDS);
                if (next == null) {
                    continue;
                }
                long delivery = deliveries.remove();
                if (delivery < 0) {
                    return;
                }
                next.forEach(value -> consumed.add("stub", value.toStringUtf8()));
                requests.onNext(ConsumeRequest.newBuilder().setProcessed(delivery).build());
            } catch (InterruptedException e) {
                return;
            }
        }
        requests.onCompleted();
    }
}

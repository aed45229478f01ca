// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Tests a client that can reach only one address, at which each call goes to the next of three
/// nodes. As with nginx's default settings, a stream is reset when its requests exceed 1 MiB.
@Timeout(60)
class LoadBalancedClientTest {
    private static final String BALANCER = "127.0.0.1:2";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @SharedCluster private static TestCluster cluster;

    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicInteger resets = new AtomicInteger();

    @Test
    void describesOffsetsOfLeadersWhoseAdvertisedAddressIsUnreachable() {
        cluster.createTopic("balanced-offsets", 3);
        try (var client = connect(LeaderRouting.DIRECT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            assertThat(reader.endOffsets(client.admin().partitionsFor("balanced-offsets")))
                    .hasSize(3);
        }
        try (var client = connect(LeaderRouting.DIRECT)) {
            assertThat(
                            client.admin()
                                    .describeTopic("balanced-offsets")
                                    .getTopic()
                                    .getPartitionsList())
                    .hasSize(3)
                    .allMatch(PartitionDescription::hasHighWatermark);
        }
    }

    @Test
    @Tag("long")
    void usesATopicImmediatelyAfterCreatingIt() {
        try (var client = connect(LeaderRouting.VIA_BOOTSTRAP);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            for (int i = 0; i < 10; i++) {
                var topic = "balanced-new-" + i;
                client.admin().createTopic(NewTopic.of(topic, 1));

                assertThat(reader.endOffset(new TopicPartition(topic, 0))).isZero();
            }
        }
    }

    @Test
    @Tag("long")
    void storesEachRecordOnceAlthoughStreamsAreReset() {
        var topic = "balanced-records";
        try (var client = connect(LeaderRouting.VIA_BOOTSTRAP)) {
            client.admin().createTopic(NewTopic.of(topic, 3));
            try (var consumer = client.consumer(ConsumerConfig.of(topic, topic));
                    var producer = client.producer(ProducerConfig.DEFAULT);
                    var transactions = client.transactions(topic)) {
                var receipts =
                        IntStream.range(0, 600)
                                .mapToObj(i -> producer.send(record(topic, i)))
                                .toList();
                receipts.forEach(receipt -> assertThat(receipt).succeedsWithin(TIMEOUT));
                transactions.run(
                        transaction ->
                                IntStream.range(600, 900)
                                        .forEach(i -> transaction.send(record(topic, i))));

                var received = new ArrayList<Integer>();
                while (received.size() < 900) {
                    consumer.poll(TIMEOUT)
                            .forEach(each -> received.add(each.record().value().getInt()));
                }
                consumer.commitSync();

                assertThat(received).hasSize(900).doesNotHaveDuplicates();
                assertThat(resets).hasValueGreaterThan(5);
            }
        }
    }

    private static ProducerRecord record(String topic, int number) {
        return ProducerRecord.of(topic, null, ByteBuffer.allocate(10_000).putInt(number).array())
                .withPartition(number % 3);
    }

    private WeirClient connect(LeaderRouting routing) {
        return WeirClient.withChannelFactory(
                ConnectionConfig.of(BALANCER).withRouting(routing),
                address -> {
                    var builder =
                            address.equals(BALANCER)
                                    ? NettyChannelBuilder.forAddress(
                                                    "127.0.0.1", cluster.node(1).port())
                                            .intercept(new Balancer())
                                    : NettyChannelBuilder.forAddress("127.0.0.1", 1);
                    return builder.usePlaintext().build();
                });
    }

    private final class Balancer implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            var node = cluster.channel(calls.getAndIncrement() % 3 + 1);
            return new SimpleForwardingClientCall<>(node.newCall(method, options)) {
                private long leftBytes = 1 << 20;

                @Override
                public void sendMessage(Q message) {
                    if (leftBytes < 0) {
                        return;
                    }
                    leftBytes -= ((MessageLite) message).getSerializedSize();
                    if (leftBytes < 0) {
                        resets.incrementAndGet();
                        cancel("the request body is too large", null);
                    } else {
                        super.sendMessage(message);
                    }
                }
            };
        }
    }
}

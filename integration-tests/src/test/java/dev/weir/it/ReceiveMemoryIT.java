// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.broker.api.RecordedStream;
import dev.weir.broker.api.TestApiClient;
import dev.weir.client.WorkerConfig;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests that gRPC `Receive` streams whose clients never read cannot exhaust a node's memory, even
/// with records that are thousands of times larger than their stored form.
@Tag("hostile-clients")
class ReceiveMemoryIT {

    private static final int STREAMS = 200;

    private static final ProcessCluster.NodeEnvironment SMALL_HEAP =
            new ProcessCluster.LoopbackEnvironment() {
                @Override
                public List<String> commandPrefix(int node) {
                    return List.of("env", "WEIR_HEAP=256m");
                }
            };

    @Test
    void unreadDeliveriesAreLimitedAndRevoked(@TempDir Path directory) {
        try (var cluster = ProcessCluster.start(directory, 1, SMALL_HEAP);
                var client = cluster.connect()) {
            var channel =
                    NettyChannelBuilder.forTarget(cluster.bootstrap())
                            .usePlaintext()
                            .flowControlWindow(1 << 16)
                            .build();
            try {
                fillTopic(new TestApiClient(channel));
                var start = ReceiveRequest.newBuilder();
                start.getStartBuilder()
                        .setGroup("unread")
                        .addTopics("large")
                        .setMaxUnacknowledged(4);
                var stub = ShareGroupServiceGrpc.newStub(channel);
                for (int i = 0; i < STREAMS; i++) {
                    RecordedStream.openWithoutReading(stub::receive).send(start.build());
                }

                await("a reset").until(() -> cluster.node(1).logText().contains("does not read"));
            } finally {
                channel.shutdownNow();
            }

            var received = new AtomicInteger();
            try (var _ =
                    client.worker(
                            WorkerConfig.of("read", "large"), _ -> received.incrementAndGet())) {
                await("deliveries to another worker").until(() -> received.get() >= 20);
            }
            assertThat(cluster.node(1).logText()).doesNotContain("MemoryError", "Internal error");
        }
    }

    private static void fillTopic(TestApiClient api) {
        var topic = api.createTopic("large", 1);
        var builder = new RecordBatchBuilder(Compression.ZSTD, 16 << 20);
        for (int i = 0; i < 2; i++) {
            builder.tryAppend(
                    System.currentTimeMillis(), (byte[]) null, new byte[4_000_000], List.of());
        }
        var batch = builder.build();
        for (int i = 0; i < STREAMS; i++) {
            api.append(topic, batch);
        }
    }
}

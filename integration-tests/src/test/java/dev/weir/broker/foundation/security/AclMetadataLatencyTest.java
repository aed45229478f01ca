// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.testkit.Latency;

import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.IntStream;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/// Reports the time of a Kafka Metadata request over TLS, with 7,000 ACLs and 500 topics.
/// `AclAuthorizerTest` checks that unrelated ACLs do not add to the work of authorizing a topic.
@Tag("clients")
@Isolated("The latencies would include the load of other tests")
class AclMetadataLatencyTest {
    private static final int TOPICS = 500;
    private static final int ACLS = 7_000;
    private static final int REQUESTS = 1_000;

    @Test
    void metadataListsAllTopicsWithSevenThousandAcls(@TempDir Path directory) throws Exception {
        try (var cluster = new AclCluster(directory)) {
            cluster.createTopics(
                    IntStream.range(0, TOPICS).mapToObj(i -> "topic-" + i).toArray(String[]::new));
            // The worst case: all ACLs belong to the caller, and their names resemble the topics'.
            cluster.createAcls(
                    IntStream.range(0, ACLS)
                            .mapToObj(
                                    i ->
                                            "alice ALLOW READ TOPIC topic-"
                                                    + i
                                                    + (i % 2 == 0 ? "" : "*"))
                            .toArray(String[]::new));
            var files = new ReloadingTls(cluster.profile("alice"), _ -> {});
            var context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {files.keyManager()},
                    new TrustManager[] {files.trustManager()},
                    null);

            try (var kafka =
                    new RawKafkaClient(
                            context.getSocketFactory()
                                    .createSocket("127.0.0.1", cluster.nodes.node(1).port()))) {
                var _ = measure(kafka);
                var times = measure(kafka);

                var name = "Metadata with %d ACLs and %d topics".formatted(ACLS, TOPICS);
                Latency.report(name + ", median", times[REQUESTS / 2]);
                Latency.report(name + ", p99", times[REQUESTS * 99 / 100]);
            }
        }
    }

    /// Returns the sorted round-trip times, including the client's decoding.
    private static Duration[] measure(RawKafkaClient kafka) {
        var times = new Duration[REQUESTS];
        for (int i = 0; i < REQUESTS; i++) {
            long startNs = System.nanoTime();
            var response =
                    kafka.call(
                            KafkaApi.METADATA,
                            12,
                            new MetadataRequestData().setTopics(null),
                            new MetadataResponseData());
            times[i] = Duration.ofNanos(System.nanoTime() - startNs);
            assertThat(response.topics()).hasSize(TOPICS);
        }
        Arrays.sort(times);
        return times;
    }
}

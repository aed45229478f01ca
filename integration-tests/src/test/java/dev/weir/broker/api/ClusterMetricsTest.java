// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.StartPosition;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.regex.Pattern;

/// Tests that the metrics of three nodes add up to the clients' actual traffic when requests are
/// forwarded.
class ClusterMetricsTest {

    @Test
    void forwardedRequestsAreCountedOnce(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory)) {
            var client = new TestApiClient(cluster.channel(1));
            client.admin()
                    .createTopic(
                            CreateTopicRequest.newBuilder()
                                    .setName("orders")
                                    .setPartitions(3)
                                    .setReplicationFactor(1)
                                    .build());
            var topic = TestApiClient.topic("orders");

            for (int partition = 0; partition < 3; partition++) {
                client.produce()
                        .append(
                                AppendRequest.newBuilder()
                                        .setTopic(topic)
                                        .setPartition(partition)
                                        .setRecordBatch(ByteString.copyFrom(batch("a", "b")))
                                        .build());
                var read =
                        ReadRequest.newBuilder()
                                .setTopic(topic)
                                .setPartition(partition)
                                .setStart(StartPosition.newBuilder().setEarliest(true));
                assertThat(client.fetch().read(read.build()).getRecordsCount()).isEqualTo(2);
                var beyond = read.setStart(StartPosition.newBuilder().setOffset(9)).build();
                assertThat(rejection(() -> client.fetch().read(beyond)).reason())
                        .isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
            }

            assertThat(sum(cluster, "weir_produce_requests_total")).isEqualTo(3);
            assertThat(sum(cluster, "weir_produce_records_total")).isEqualTo(6);
            assertThat(sum(cluster, "weir_produce_forwarded_records_total")).isEqualTo(4);
            assertThat(sum(cluster, "weir_fetch_responses_total")).isEqualTo(3);
            assertThat(sum(cluster, "weir_request_errors_total{api=\"fetch\"")).isEqualTo(3);
        }
    }

    private static double sum(TestCluster cluster, String meter) {
        var line = Pattern.compile("(?m)^" + Pattern.quote(meter) + "\\S* (\\S+)$");
        double sum = 0;
        for (int node = 1; node <= 3; node++) {
            var found = line.matcher(cluster.node(node).scrapeMetrics());
            while (found.find()) {
                sum += Double.parseDouble(found.group(1));
            }
        }
        return sum;
    }
}

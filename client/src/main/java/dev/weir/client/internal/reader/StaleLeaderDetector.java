// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.Reader;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import io.grpc.stub.StreamObserver;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/// Detects that a [Reader] is still fetching from a node that is no longer the partition's leader.
/// A hung node sends nothing, which looks the same as a partition without new records, so this
/// class looks up the leader of any partition that has been idle for 2 seconds.
///
/// Not thread-safe: used by the polling thread. Lookup responses arrive on a network thread.
final class StaleLeaderDetector {

    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(2);

    private final NodeConnections nodes;
    private final Queue<DescribeTopicResponse> responses = new ConcurrentLinkedQueue<>();

    StaleLeaderDetector(NodeConnections nodes) {
        this.nodes = nodes;
    }

    /// Evaluates the responses to earlier lookups and starts lookups for idle partitions.
    ///
    /// @return the partitions that should be fetched from another node
    List<PartitionFetchState> check(Collection<PartitionFetchState> assignments, long nowNs) {
        var stale = new ArrayList<PartitionFetchState>();
        for (var response = responses.poll(); response != null; response = responses.poll()) {
            collectStale(response, assignments, stale);
        }
        var queriedTopics = new HashSet<String>();
        for (var assignment : assignments) {
            var stream = assignment.stream();
            if (stream != null && assignment.checkIdleTimeout(nowNs, IDLE_NS)) {
                if (queriedTopics.add(assignment.partition.topic())) {
                    describeTopicAsync(
                            assignment.partition.topic(), nodes.leaderLookupAddress(stream.node()));
                }
            }
        }
        return stale;
    }

    private void collectStale(
            DescribeTopicResponse response,
            Collection<PartitionFetchState> assignments,
            List<PartitionFetchState> stale) {
        for (var assignment : assignments) {
            var stream = assignment.stream();
            if (stream == null
                    || !assignment.partition.topic().equals(response.getTopic().getName())) {
                continue;
            }
            var partition =
                    RetryingRpcClient.findPartition(
                                    response.getTopic(), assignment.partition.partition())
                            .orElse(null);
            if (partition != null
                    && !partition.getLeaderAddress().isEmpty()
                    && !nodes.route(partition.getLeaderAddress()).equals(stream.node())
                    && (partition.getLeaderEpoch() > assignment.cursor.leaderEpoch()
                            || assignment.replica.isOutOfSync(partition))) {
                stale.add(assignment);
                // The old leader may still report itself as leader, so use another node for the
                // next lookup.
                nodes.rotateFrom(stream.node());
            }
        }
    }

    private void describeTopicAsync(String topic, String address) {
        var request =
                DescribeTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(topic)).build();
        MetadataServiceGrpc.newStub(nodes.channel(address))
                .withInterceptors(nodes.lookupDeadline())
                .describeTopic(
                        request,
                        new StreamObserver<>() {
                            @Override
                            public void onNext(DescribeTopicResponse response) {
                                responses.add(response);
                            }

                            @Override
                            public void onError(Throwable t) {
                                if (GrpcErrorMapper.toException(t)
                                        instanceof ClientException.Unreachable) {
                                    nodes.onCallFailed(address, t);
                                }
                            }

                            @Override
                            public void onCompleted() {
                                // The response was handled in onNext.
                            }
                        });
    }
}

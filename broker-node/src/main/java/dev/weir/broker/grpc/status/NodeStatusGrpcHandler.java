// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.status;

import dev.weir.api.internal.v1.ListTimestampsRequest;
import dev.weir.api.internal.v1.ListTimestampsResponse;
import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.api.internal.v1.ReportRequest;
import dev.weir.api.internal.v1.ReportResponse;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.status.ClusterStatusCollector;
import dev.weir.broker.status.core.ClusterStatus;

import io.grpc.stub.StreamObserver;

/// Implements the internal `NodeStatusService` gRPC API, through which other nodes ping this node
/// and request its status report and record timestamps.
public final class NodeStatusGrpcHandler extends NodeStatusServiceGrpc.NodeStatusServiceImplBase {

    private final int nodeId;
    private final MetadataSource metadata;
    private final ClusterStatusCollector collector;
    private final UnaryCallExecutor calls;

    public NodeStatusGrpcHandler(
            int nodeId,
            MetadataSource metadata,
            ClusterStatusCollector collector,
            UnaryCallExecutor calls) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.collector = collector;
        this.calls = calls;
    }

    @Override
    public void ping(PingRequest request, StreamObserver<PingResponse> responseObserver) {
        responseObserver.onNext(
                PingResponse.newBuilder()
                        .setNodeId(nodeId)
                        .setMetadataOffset(metadata.image().offset())
                        .build());
        responseObserver.onCompleted();
    }

    @Override
    public void report(ReportRequest request, StreamObserver<ReportResponse> responseObserver) {
        calls.execute(
                responseObserver,
                _ -> collector.localReport().thenApply(NodeReportMessages::write));
    }

    @Override
    public void listTimestamps(
            ListTimestampsRequest request,
            StreamObserver<ListTimestampsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                _ -> {
                    var positions =
                            request.getLocationsList().stream()
                                    .limit(ClusterStatus.MAX_POSITIONS)
                                    .map(NodeReportMessages::read)
                                    .toList();
                    return collector
                            .localTimestamps(positions)
                            .thenApply(
                                    times -> {
                                        var response = ListTimestampsResponse.newBuilder();
                                        positions.forEach(
                                                position ->
                                                        response.addTimestampsMs(
                                                                times.getOrDefault(position, 0L)));
                                        return response.build();
                                    });
                });
    }
}

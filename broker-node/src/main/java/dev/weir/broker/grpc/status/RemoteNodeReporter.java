// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.status;

import dev.weir.api.internal.v1.ListTimestampsRequest;
import dev.weir.api.internal.v1.ListTimestampsResponse;
import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.api.internal.v1.ReportRequest;
import dev.weir.api.internal.v1.ReportResponse;
import dev.weir.broker.routing.NodeInfoClient;
import dev.weir.broker.status.PeerReportClient;
import dev.weir.broker.status.core.GroupLag.RecordPosition;
import dev.weir.broker.status.core.NodeReport;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The gRPC client that requests status reports and record timestamps from other nodes, and pings
/// them.
public record RemoteNodeReporter(NodeInfoClient nodeClient) implements PeerReportClient {

    @Override
    public CompletableFuture<Optional<NodeReport>> report(int nodeId) {
        return nodeClient
                .query(
                        nodeId,
                        nodeClient.self(),
                        (node, observer) ->
                                NodeStatusServiceGrpc.newStub(node)
                                        .report(ReportRequest.getDefaultInstance(), observer),
                        (ReportResponse response) -> NodeReportMessages.read(response))
                .thenApply(report -> report.filter(each -> each.nodeId() == nodeId));
    }

    @Override
    public CompletableFuture<Optional<Long>> ping(int nodeId) {
        return nodeClient
                .query(
                        nodeId,
                        nodeClient.self(),
                        (node, observer) ->
                                NodeStatusServiceGrpc.newStub(node)
                                        .ping(PingRequest.getDefaultInstance(), observer),
                        (PingResponse response) -> response)
                .thenApply(
                        response ->
                                response.filter(each -> each.getNodeId() == nodeId)
                                        .map(PingResponse::getMetadataOffset));
    }

    @Override
    public CompletableFuture<Map<RecordPosition, Long>> timestamps(
            int nodeId, Collection<RecordPosition> positions) {
        var requested = List.copyOf(positions);
        var request = ListTimestampsRequest.newBuilder();
        requested.forEach(position -> request.addLocations(NodeReportMessages.write(position)));
        return nodeClient
                .query(
                        nodeId,
                        nodeClient.self(),
                        (node, observer) ->
                                NodeStatusServiceGrpc.newStub(node)
                                        .listTimestamps(request.build(), observer),
                        (ListTimestampsResponse response) ->
                                times(requested, response.getTimestampsMsList()))
                .thenApply(found -> found.orElse(Map.of()));
    }

    private static Map<RecordPosition, Long> times(
            List<RecordPosition> positions, List<Long> timesMs) {
        var times = new HashMap<RecordPosition, Long>();
        for (int i = 0; i < Math.min(positions.size(), timesMs.size()); i++) {
            if (timesMs.get(i) > 0) {
                times.put(positions.get(i), timesMs.get(i));
            }
        }
        return times;
    }
}

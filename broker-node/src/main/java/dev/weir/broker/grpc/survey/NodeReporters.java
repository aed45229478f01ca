// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.survey;

import dev.weir.api.internal.v1.ListTimestampsRequest;
import dev.weir.api.internal.v1.ListTimestampsResponse;
import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.api.internal.v1.ReportRequest;
import dev.weir.api.internal.v1.ReportResponse;
import dev.weir.broker.routing.NodeInquiry;
import dev.weir.broker.security.Principal;
import dev.weir.broker.survey.Reporters;
import dev.weir.broker.survey.core.GroupLag.Place;
import dev.weir.broker.survey.core.NodeReport;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Asks other nodes for their part of a survey.
public record NodeReporters(NodeInquiry inquiry) implements Reporters {

    @Override
    public CompletableFuture<Optional<NodeReport>> report(int nodeId) {
        return inquiry.ask(
                        nodeId,
                        Principal.ANONYMOUS,
                        (node, answer) ->
                                NodeStatusServiceGrpc.newStub(node)
                                        .report(ReportRequest.getDefaultInstance(), answer),
                        (ReportResponse response) -> ReportMessages.read(response))
                .thenApply(report -> report.filter(each -> each.nodeId() == nodeId));
    }

    @Override
    public CompletableFuture<Optional<Long>> ping(int nodeId) {
        return inquiry.ask(
                        nodeId,
                        Principal.ANONYMOUS,
                        (node, answer) ->
                                NodeStatusServiceGrpc.newStub(node)
                                        .ping(PingRequest.getDefaultInstance(), answer),
                        (PingResponse response) -> response)
                .thenApply(
                        response ->
                                response.filter(each -> each.getNodeId() == nodeId)
                                        .map(PingResponse::getMetadataOffset));
    }

    @Override
    public CompletableFuture<Map<Place, Long>> times(int nodeId, Collection<Place> places) {
        var asked = List.copyOf(places);
        var request = ListTimestampsRequest.newBuilder();
        asked.forEach(place -> request.addLocations(ReportMessages.write(place)));
        return inquiry.ask(
                        nodeId,
                        Principal.ANONYMOUS,
                        (node, answer) ->
                                NodeStatusServiceGrpc.newStub(node)
                                        .listTimestamps(request.build(), answer),
                        (ListTimestampsResponse response) ->
                                times(asked, response.getTimestampsMsList()))
                .thenApply(found -> found.orElse(Map.of()));
    }

    private static Map<Place, Long> times(List<Place> places, List<Long> timesMs) {
        var times = new HashMap<Place, Long>();
        for (int i = 0; i < Math.min(places.size(), timesMs.size()); i++) {
            if (timesMs.get(i) > 0) {
                times.put(places.get(i), timesMs.get(i));
            }
        }
        return times;
    }
}

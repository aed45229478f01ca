// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.survey;

import dev.weir.api.internal.v1.ListTimestampsRequest;
import dev.weir.api.internal.v1.ListTimestampsResponse;
import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.api.internal.v1.ReportRequest;
import dev.weir.api.internal.v1.ReportResponse;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.survey.ClusterSurvey;
import dev.weir.broker.survey.core.Survey;

import io.grpc.stub.StreamObserver;

/// `weir.internal.v1.NodeStatusService`.
public final class NodeSurveyService extends NodeStatusServiceGrpc.NodeStatusServiceImplBase {

    private final int nodeId;
    private final MetadataSource metadata;
    private final ClusterSurvey surveys;
    private final UnaryCalls calls;

    public NodeSurveyService(
            int nodeId, MetadataSource metadata, ClusterSurvey surveys, UnaryCalls calls) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.surveys = surveys;
        this.calls = calls;
    }

    @Override
    public void ping(PingRequest request, StreamObserver<PingResponse> answer) {
        answer.onNext(
                PingResponse.newBuilder()
                        .setNodeId(nodeId)
                        .setMetadataOffset(metadata.image().offset())
                        .build());
        answer.onCompleted();
    }

    @Override
    public void report(ReportRequest request, StreamObserver<ReportResponse> answer) {
        calls.answer(answer, _ -> surveys.ownReport().thenApply(ReportMessages::write));
    }

    @Override
    public void listTimestamps(
            ListTimestampsRequest request, StreamObserver<ListTimestampsResponse> answer) {
        calls.answer(
                answer,
                _ -> {
                    var places =
                            request.getLocationsList().stream()
                                    .limit(Survey.PLACES_MAX)
                                    .map(ReportMessages::read)
                                    .toList();
                    return surveys.ownTimes(places)
                            .thenApply(
                                    times -> {
                                        var response = ListTimestampsResponse.newBuilder();
                                        places.forEach(
                                                place ->
                                                        response.addTimestampsMs(
                                                                times.getOrDefault(place, 0L)));
                                        return response.build();
                                    });
                });
    }
}

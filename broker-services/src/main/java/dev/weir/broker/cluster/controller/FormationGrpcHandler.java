// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.DescribeFormationRequest;
import dev.weir.api.internal.v1.DescribeFormationResponse;
import dev.weir.api.internal.v1.FormationServiceGrpc;
import dev.weir.broker.cluster.formation.core.FormationState;
import dev.weir.metadata.codec.MetadataProtoConverter;

import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.function.Supplier;

/// Implements `weir.internal.v1.FormationService`, through which starting nodes ask each other
/// whether their cluster already exists. Runs on event loops and does not block.
public final class FormationGrpcHandler extends FormationServiceGrpc.FormationServiceImplBase {
    private final Supplier<FormationState> state;

    public FormationGrpcHandler(Supplier<FormationState> state) {
        this.state = state;
    }

    @Override
    public void describeFormation(
            DescribeFormationRequest request, StreamObserver<DescribeFormationResponse> observer) {
        var current = state.get();
        var response =
                DescribeFormationResponse.newBuilder()
                        .setClusterId(MetadataProtoConverter.bytes(current.clusterId()));
        switch (current) {
            case FormationState.Unformed unformed ->
                    response.getUnformedBuilder()
                            .setCandidate(
                                    QuorumRoleMessages.encode(List.of(unformed.candidate()))
                                            .getFirst())
                            .addAllInitialNodeIds(unformed.initialNodeIds());
            case FormationState.Formed formed ->
                    response.getFormedBuilder()
                            .addAllInitialVoters(QuorumRoleMessages.encode(formed.initialVoters()));
        }
        observer.onNext(response.build());
        observer.onCompleted();
    }
}

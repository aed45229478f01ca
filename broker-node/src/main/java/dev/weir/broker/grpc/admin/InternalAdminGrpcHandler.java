// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.internal.v1.CheckReplicaResponse;
import dev.weir.api.internal.v1.EstimateDeletionRequest;
import dev.weir.api.internal.v1.EstimateDeletionResponse;
import dev.weir.api.internal.v1.ListTimestampsRequest;
import dev.weir.api.internal.v1.ListTimestampsResponse;
import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.NodeStorageServiceGrpc;
import dev.weir.api.internal.v1.NodeUsageServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.api.internal.v1.ReadIntactRequest;
import dev.weir.api.internal.v1.ReadIntactResponse;
import dev.weir.api.internal.v1.ReadLogEndsRequest;
import dev.weir.api.internal.v1.ReadLogEndsResponse;
import dev.weir.api.internal.v1.ReadStoredRequest;
import dev.weir.api.internal.v1.ReadStoredResponse;
import dev.weir.api.internal.v1.ReadUsageRequest;
import dev.weir.api.internal.v1.ReadUsageResponse;
import dev.weir.api.internal.v1.RebuildReplicaRequest;
import dev.weir.api.internal.v1.RebuildReplicaResponse;
import dev.weir.api.internal.v1.ReplicaSalvageServiceGrpc;
import dev.weir.api.internal.v1.ReportRequest;
import dev.weir.api.internal.v1.ReportResponse;
import dev.weir.api.internal.v1.SalvagedPartition;
import dev.weir.api.internal.v1.ScanReplicaResponse;
import dev.weir.api.internal.v1.TakeReplicaOfflineRequest;
import dev.weir.api.internal.v1.TakeReplicaOfflineResponse;
import dev.weir.api.v1.DiscardQuarantineRequest;
import dev.weir.api.v1.DiscardQuarantineResponse;
import dev.weir.api.v1.ListQuarantineRequest;
import dev.weir.api.v1.ListQuarantineResponse;
import dev.weir.api.v1.ReadQuarantineRequest;
import dev.weir.api.v1.ReadQuarantineResponse;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusService;
import dev.weir.broker.operations.diagnostics.status.wire.NodeStatusCodec;
import dev.weir.broker.operations.reassignment.ReassignmentService;
import dev.weir.broker.operations.reassignment.wire.NodeUsageCodec;
import dev.weir.broker.service.admin.loss.ElectionPreviewService;
import dev.weir.broker.service.admin.loss.SalvageService;
import dev.weir.broker.service.admin.quarantine.QuarantineService;
import dev.weir.broker.service.admin.retention.NodeStorageService;
import dev.weir.broker.service.admin.wire.ElectionPreviewCodec;
import dev.weir.broker.service.admin.wire.NodeStorageCodec;
import dev.weir.broker.service.admin.wire.QuarantineCodec;
import dev.weir.broker.service.admin.wire.SalvageCodec;
import dev.weir.replica.ReplicaSalvage;

import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;

/// Implements the internal gRPC services through which other nodes administer this node. They can
/// read its status and disk usage, rebuild its damaged replicas (`weir topic salvage`), and manage
/// its quarantine, which keeps records removed from replicas for an operator to recover.
/// Thread-safe.
///
/// @param statusCalls runs the calls that read status and disk usage
/// @param adminCalls runs the other calls, such as those for the quarantine and for rebuilding
///   replicas
public record InternalAdminGrpcHandler(
        ClusterStatusService status,
        ReassignmentService reassignments,
        ElectionPreviewService elections,
        NodeStorageService storage,
        QuarantineService quarantine,
        SalvageService salvage,
        UnaryCallExecutor statusCalls,
        UnaryCallExecutor adminCalls)
        implements NodeStatusServiceGrpc.AsyncService,
                NodeUsageServiceGrpc.AsyncService,
                NodeStorageServiceGrpc.AsyncService,
                ReplicaSalvageServiceGrpc.AsyncService {

    /// Returns the services for the internal listener.
    public List<ServerServiceDefinition> bindServices() {
        return List.of(
                NodeStatusServiceGrpc.bindService(this),
                NodeUsageServiceGrpc.bindService(this),
                NodeStorageServiceGrpc.bindService(this),
                ReplicaSalvageServiceGrpc.bindService(this));
    }

    /// Responds on the network thread, so that a busy pool does not make the node seem unreachable.
    @Override
    public void ping(PingRequest request, StreamObserver<PingResponse> observer) {
        new UnaryCallExecutor(statusCalls.api(), Runnable::run, statusCalls.resources())
                .execute(
                        observer,
                        caller -> CompletableFuture.completedStage(status.ping(caller)),
                        PingStreamHandler::response);
    }

    @Override
    public StreamObserver<PingRequest> streamPings(StreamObserver<PingResponse> observer) {
        return new PingStreamHandler(status, statusCalls, observer);
    }

    @Override
    public void report(ReportRequest request, StreamObserver<ReportResponse> observer) {
        long maxGroupBytes =
                request.hasMaxGroupBytes() ? request.getMaxGroupBytes() : Long.MAX_VALUE;
        statusCalls.execute(
                observer,
                caller -> status.localReport(maxGroupBytes, caller),
                NodeStatusCodec::write);
    }

    @Override
    public void listTimestamps(
            ListTimestampsRequest request, StreamObserver<ListTimestampsResponse> observer) {
        statusCalls.execute(
                observer,
                caller -> status.localTimestamps(NodeStatusCodec.positions(request), caller),
                times -> ListTimestampsResponse.newBuilder().addAllTimestampsMs(times).build());
    }

    @Override
    public void readUsage(ReadUsageRequest request, StreamObserver<ReadUsageResponse> observer) {
        statusCalls.execute(
                observer,
                caller -> reassignments.localUsage(NodeUsageCodec.topicIds(request), caller),
                NodeUsageCodec::response);
    }

    @Override
    public void readLogEnds(
            ReadLogEndsRequest request, StreamObserver<ReadLogEndsResponse> observer) {
        statusCalls.execute(
                observer,
                caller -> elections.localTails(ElectionPreviewCodec.partitions(request), caller),
                ElectionPreviewCodec::response);
    }

    @Override
    public void estimateDeletion(
            EstimateDeletionRequest request, StreamObserver<EstimateDeletionResponse> observer) {
        adminCalls.execute(
                observer,
                caller -> storage.estimateLocally(NodeStorageCodec.queries(request), caller),
                NodeStorageCodec::response);
    }

    @Override
    public void listQuarantine(
            ListQuarantineRequest request, StreamObserver<ListQuarantineResponse> observer) {
        adminCalls.execute(
                observer,
                caller -> quarantine.list(request.getNodeId(), caller),
                QuarantineCodec::listResponse);
    }

    @Override
    public void readQuarantine(
            ReadQuarantineRequest request, StreamObserver<ReadQuarantineResponse> observer) {
        adminCalls.execute(
                observer,
                caller ->
                        quarantine.read(
                                request.getId(),
                                QuarantineCodec.cursor(request.getPageToken()),
                                caller),
                QuarantineCodec::readResponse);
    }

    @Override
    public void discardQuarantine(
            DiscardQuarantineRequest request, StreamObserver<DiscardQuarantineResponse> observer) {
        adminCalls.execute(
                observer,
                caller -> quarantine.discard(request.getId(), caller),
                _ -> DiscardQuarantineResponse.getDefaultInstance());
    }

    @Override
    public void checkReplica(
            SalvagedPartition request, StreamObserver<CheckReplicaResponse> observer) {
        salvage(
                request,
                observer,
                (replica, _) -> replica.isCorrupt(),
                isCorrupt -> CheckReplicaResponse.newBuilder().setCorrupt(isCorrupt).build());
    }

    @Override
    public void takeReplicaOffline(
            TakeReplicaOfflineRequest request,
            StreamObserver<TakeReplicaOfflineResponse> observer) {
        salvage(
                request.getPartition(),
                observer,
                (replica, _) -> replica.takeOffline(request.getLeaderEpoch()),
                _ -> TakeReplicaOfflineResponse.getDefaultInstance());
    }

    @Override
    public void scanReplica(
            SalvagedPartition request, StreamObserver<ScanReplicaResponse> observer) {
        salvage(request, observer, (replica, _) -> replica.scan(), SalvageCodec::scan);
    }

    @Override
    public void readIntact(ReadIntactRequest request, StreamObserver<ReadIntactResponse> observer) {
        salvage(
                request.getPartition(),
                observer,
                (replica, _) ->
                        replica.read(
                                request.getDirectory(), SalvageCodec.range(request.getRange())),
                SalvageCodec::batches);
    }

    @Override
    public void readStored(ReadStoredRequest request, StreamObserver<ReadStoredResponse> observer) {
        salvage(
                request.getPartition(),
                observer,
                (replica, _) -> replica.readStored(request.getOffset(), request.getMaxBytes()),
                SalvageCodec::storedBatches);
    }

    @Override
    public void rebuildReplica(
            RebuildReplicaRequest request, StreamObserver<RebuildReplicaResponse> observer) {
        salvage(
                request.getPartition(),
                observer,
                (replica, others) ->
                        replica.rebuild(
                                request.getLeaderEpoch(), SalvageCodec.plan(request), others),
                _ -> RebuildReplicaResponse.getDefaultInstance());
    }

    private <A, T> void salvage(
            SalvagedPartition partition,
            StreamObserver<T> observer,
            BiFunction<ReplicaSalvage, IntFunction<ReplicaSalvage>, CompletableFuture<A>> step,
            Function<A, T> encoder) {
        adminCalls.execute(
                observer,
                caller -> salvage.onLocalReplica(SalvageCodec.partition(partition), caller, step),
                encoder);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.ReadIntactRequest;
import dev.weir.api.internal.v1.ReadIntactResponse;
import dev.weir.api.internal.v1.RebuildReplicaRequest;
import dev.weir.api.internal.v1.RebuildReplicaResponse;
import dev.weir.api.internal.v1.ReplicaSalvageServiceGrpc;
import dev.weir.api.internal.v1.SalvagedPartition;
import dev.weir.api.internal.v1.ScanReplicaResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.Failures;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.ReplicaSalvage;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.IntFunction;

/// The server and client of the internal gRPC service that salvages a partition with no intact
/// replica. Its RPCs scan a replica, read the intact ranges, and rebuild one replica from them.
/// Thread-safe.
public final class ReplicaSalvageGrpcHandler
        extends ReplicaSalvageServiceGrpc.ReplicaSalvageServiceImplBase {

    /// Bounds a scan or a rebuild whose caller has set no deadline.
    private static final long STEP_TIMEOUT_MS = TimeUnit.HOURS.toMillis(24);

    private static final long READ_TIMEOUT_MS = 60_000;

    private final AdminGrpcDependencies context;
    private final int nodeId;
    private final PeerChannels peers;
    private final UnaryCallExecutor calls;

    public ReplicaSalvageGrpcHandler(
            AdminGrpcDependencies context, int nodeId, PeerChannels peers) {
        this.context = context;
        this.nodeId = nodeId;
        this.peers = peers;
        this.calls = new UnaryCallExecutor("admin", context.pool(), context.resources());
    }

    @Override
    public void scanReplica(
            SalvagedPartition request, StreamObserver<ScanReplicaResponse> responseObserver) {
        run(
                request,
                responseObserver,
                (replica, _) -> replica.scan().thenApply(SalvageMessages::scan));
    }

    @Override
    public void readIntact(
            ReadIntactRequest request, StreamObserver<ReadIntactResponse> responseObserver) {
        run(
                request.getPartition(),
                responseObserver,
                (replica, _) ->
                        replica.read(
                                        request.getDirectory(),
                                        SalvageMessages.range(request.getRange()))
                                .thenApply(ByteString::copyFrom)
                                .thenApply(
                                        batches ->
                                                ReadIntactResponse.newBuilder()
                                                        .setRecordBatches(batches)
                                                        .build()));
    }

    @Override
    public void rebuildReplica(
            RebuildReplicaRequest request,
            StreamObserver<RebuildReplicaResponse> responseObserver) {
        var id = SalvageMessages.partition(request.getPartition());
        run(
                request.getPartition(),
                responseObserver,
                (replica, caller) ->
                        replica.rebuild(
                                        request.getLeaderEpoch(),
                                        SalvageMessages.plan(request),
                                        node -> replica(node, id, caller))
                                .thenApply(_ -> RebuildReplicaResponse.getDefaultInstance()));
    }

    private <T> void run(
            SalvagedPartition partition,
            StreamObserver<T> responseObserver,
            BiFunction<ReplicaSalvage, RequestContext, CompletableFuture<T>> step) {
        calls.execute(
                responseObserver,
                caller -> {
                    context.access().requireCluster(caller, Operation.ALTER);
                    var replica =
                            context.partitions()
                                    .salvage(SalvageMessages.partition(partition))
                                    .orElseThrow(
                                            () ->
                                                    failure(
                                                            "the replica is not in any usable data"
                                                                    + " directory"));
                    return step.apply(replica, caller)
                            .exceptionally(
                                    cause -> {
                                        throw failure(
                                                String.valueOf(
                                                        Failures.unwrap(cause).getMessage()));
                                    });
                });
    }

    private static ApiException failure(String cause) {
        return new ApiException(ApiError.of(ErrorReason.SALVAGE_FAILED, cause));
    }

    /// Returns the replica of a partition on this or another node.
    ReplicaSalvage replica(int node, TopicIdPartition id, RequestContext caller) {
        var local =
                node == nodeId
                        ? context.partitions().salvage(id)
                        : Optional.<ReplicaSalvage>empty();
        return local.orElseGet(() -> new RemoteReplica(peers.channelTo(node), id, caller));
    }

    private record RemoteReplica(
            Optional<Channel> channel, TopicIdPartition id, RequestContext caller)
            implements ReplicaSalvage {

        @Override
        public CompletableFuture<Scan> scan() {
            return call(
                            ReplicaSalvageServiceGrpc.getScanReplicaMethod(),
                            SalvageMessages.partition(id),
                            STEP_TIMEOUT_MS)
                    .thenApply(SalvageMessages::scan);
        }

        @Override
        public CompletableFuture<ByteBuffer> read(String directory, OffsetRange range) {
            var request =
                    ReadIntactRequest.newBuilder()
                            .setPartition(SalvageMessages.partition(id))
                            .setDirectory(directory)
                            .setRange(SalvageMessages.range(range))
                            .build();
            return call(ReplicaSalvageServiceGrpc.getReadIntactMethod(), request, READ_TIMEOUT_MS)
                    .thenApply(response -> response.getRecordBatches().asReadOnlyByteBuffer());
        }

        /// Ignores `replicas`, because the remote node connects to the other replicas itself.
        @Override
        public CompletableFuture<Void> rebuild(
                int leaderEpoch, SalvagePlan plan, IntFunction<ReplicaSalvage> replicas) {
            var request = SalvageMessages.rebuild(id, leaderEpoch, plan);
            return call(
                            ReplicaSalvageServiceGrpc.getRebuildReplicaMethod(),
                            request,
                            STEP_TIMEOUT_MS)
                    .thenAccept(_ -> {});
        }

        private <Q, R> CompletableFuture<R> call(
                MethodDescriptor<Q, R> method, Q request, long maxMs) {
            if (channel.isEmpty()) {
                return CompletableFuture.failedFuture(failure("the node is not reachable"));
            }
            var withCaller =
                    ClientInterceptors.intercept(channel.get(), ContextHeader.interceptor(caller));
            long timeoutMs = caller.timeoutMs(StreamTimer.nowMs(), maxMs);
            var options = CallOptions.DEFAULT.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS);
            var response = new UnaryResponseObserver<R>(new CompletableFuture<>());
            Context.ROOT.run(
                    () ->
                            ClientCalls.asyncUnaryCall(
                                    withCaller.newCall(method, options), request, response));
            return response.future();
        }
    }
}

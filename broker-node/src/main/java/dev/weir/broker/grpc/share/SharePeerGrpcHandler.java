// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.share;

import dev.weir.api.internal.v1.SaveResendOffsetRequest;
import dev.weir.api.internal.v1.SaveResendOffsetResponse;
import dev.weir.api.internal.v1.ShareAwaitRequest;
import dev.weir.api.internal.v1.ShareAwaitResponse;
import dev.weir.api.internal.v1.ShareHeartbeatRequest;
import dev.weir.api.internal.v1.ShareHeartbeatResponse;
import dev.weir.api.internal.v1.SharePeerServiceGrpc;
import dev.weir.api.internal.v1.SharePollRequest;
import dev.weir.api.internal.v1.SharePollResponse;
import dev.weir.api.internal.v1.ShareReadRequest;
import dev.weir.api.internal.v1.ShareReadResponse;
import dev.weir.api.internal.v1.ShareScanRequest;
import dev.weir.api.internal.v1.ShareScanResponse;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.ShareLogReader;
import dev.weir.broker.service.share.ShareRouter;
import dev.weir.broker.service.share.ShareScanService;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.broker.service.share.model.ShareService;
import dev.weir.broker.service.share.wire.ShareEventMessages;
import dev.weir.broker.service.share.wire.ShareLogMessages;
import dev.weir.common.limits.ResourceOwner;

import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Implements the internal gRPC service through which other nodes reach the share groups that this
/// node coordinates, and the partitions that it leads.
///
/// Thread-safe. Calls run on the network thread, because they never block and are part of every
/// delivery's latency.
public record SharePeerGrpcHandler(
        ShareService members,
        ShareRouter router,
        ShareScanService scans,
        ShareLogReader logs,
        UnaryCallExecutor calls,
        OpenStreamRegistry streams)
        implements SharePeerServiceGrpc.AsyncService {

    /// Returns the service for the internal listener.
    public ServerServiceDefinition bindService() {
        return SharePeerServiceGrpc.bindService(this);
    }

    @Override
    public void shareHeartbeat(
            ShareHeartbeatRequest request, StreamObserver<ShareHeartbeatResponse> observer) {
        respond(
                observer,
                caller ->
                        members.heartbeat(
                                request.getGroup(), ShareEventMessages.decode(request), caller),
                (ShareResult.Membership result) -> ShareEventMessages.encode(result));
    }

    @Override
    public void sharePoll(SharePollRequest request, StreamObserver<SharePollResponse> observer) {
        respond(
                observer,
                caller ->
                        router.submitForwarded(
                                request.getGroup(), ShareEventMessages.decode(request), caller),
                result -> ShareEventMessages.encode((ShareResult.Polled) result));
    }

    @Override
    public void shareAwait(ShareAwaitRequest request, StreamObserver<ShareAwaitResponse> observer) {
        respond(
                observer,
                caller ->
                        untilStopping(
                                router.submitForwarded(
                                        request.getGroup(),
                                        ShareEventMessages.decode(request),
                                        caller)),
                (ShareResult result) -> ShareEventMessages.encode((ShareResult.Awaited) result));
    }

    @Override
    public void saveResendOffset(
            SaveResendOffsetRequest request, StreamObserver<SaveResendOffsetResponse> observer) {
        respond(
                observer,
                caller ->
                        router.submitForwarded(
                                request.getGroup(), ShareEventMessages.decode(request), caller),
                ShareEventMessages::encodeSaved);
    }

    @Override
    public void shareScan(ShareScanRequest request, StreamObserver<ShareScanResponse> observer) {
        var owner = ResourceOwner.decode(request.getResourceOwner());
        respond(
                observer,
                caller ->
                        untilStopping(scans.scan(ShareLogMessages.decode(request), owner, caller)),
                (ScanOutcome outcome) -> ShareLogMessages.encode(outcome));
    }

    @Override
    public void shareRead(ShareReadRequest request, StreamObserver<ShareReadResponse> observer) {
        var sender = CallerInterceptor.caller();
        var memory = calls.resources().memory(sender).fetch().lease(sender.owner());
        respond(
                observer,
                caller ->
                        logs.readForwarded(
                                ShareLogMessages.decode(request.getPartition()),
                                request.getOffset(),
                                request.getMaxBytes(),
                                caller,
                                memory),
                (PartitionBatches read) -> ShareLogMessages.encode(read),
                memory::close);
    }

    /// Fails a waiting call when the node stops, so that it does not delay the shutdown.
    private <A> CompletableFuture<A> untilStopping(CompletableFuture<A> result) {
        OpenStreamRegistry.Stream stream =
                () -> result.completeExceptionally(new ApiException(StreamErrors.stopping()));
        streams.add(stream);
        var _ = result.whenComplete((_, _) -> streams.remove(stream));
        return result;
    }

    private <A, R> void respond(
            StreamObserver<R> observer,
            Function<RequestContext, CompletableFuture<A>> handler,
            Function<A, R> encoder) {
        respond(observer, handler, encoder, () -> {});
    }

    /// @param onEnd runs when the response has been sent or the call was cancelled
    private <A, R> void respond(
            StreamObserver<R> observer,
            Function<RequestContext, CompletableFuture<A>> handler,
            Function<A, R> encoder,
            Runnable onEnd) {
        var caller = CallerInterceptor.caller();
        var call = (ServerCallStreamObserver<R>) observer;
        CompletableFuture<A> result;
        try {
            result = handler.apply(caller);
        } catch (RuntimeException e) {
            onEnd.run();
            calls.fail(call, caller, e);
            return;
        }
        call.setOnCloseHandler(onEnd);
        call.setOnCancelHandler(
                () -> {
                    result.cancel(false);
                    onEnd.run();
                });
        var _ =
                result.thenApply(encoder)
                        .whenComplete(
                                (response, failure) -> {
                                    if (failure == null) {
                                        call.onNext(response);
                                        call.onCompleted();
                                    } else if (!result.isCancelled()) {
                                        calls.fail(call, caller, failure);
                                    }
                                });
    }
}

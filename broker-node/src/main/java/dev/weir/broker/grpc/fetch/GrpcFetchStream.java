// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.cluster.routing.model.PartitionCount;
import dev.weir.broker.cluster.routing.wire.IsolationLevelProtos;
import dev.weir.broker.cluster.routing.wire.PartitionCountProtos;
import dev.weir.broker.cluster.routing.wire.StartPositionProtos;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.fetch.FetchStream;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.broker.service.fetch.model.SubscriptionRequest;
import dev.weir.log.segment.LogSlice;
import dev.weir.metadata.record.BrokerRegistration;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// Connects one gRPC `Fetch` call to a [FetchStream], which serves the records: decodes its
/// requests and encodes its responses.
final class GrpcFetchStream implements StreamObserver<FetchRequest>, FetchStream.Responder {

    private static final Logger LOG = LoggerFactory.getLogger(GrpcFetchStream.class);

    private final ServerCallStreamObserver<ZeroCopyFetchResponse> call;
    private final FetchStream stream;

    /// Opens the stream and starts reading its requests.
    GrpcFetchStream(
            FetchService service,
            RequestContext caller,
            ServerCallStreamObserver<ZeroCopyFetchResponse> call) {
        this.call = call;
        stream = service.openStream(caller, this);
        call.disableAutoRequest();
        call.setOnReadyHandler(stream::onTransportReady);
        call.setOnCancelHandler(stream::onTransportClosed);
        call.setOnCloseHandler(stream::onTransportClosed);
        ExpiringStream.register(stream);
        stream.start();
    }

    @Override
    public void onNext(FetchRequest request) {
        switch (request.getRequestCase()) {
            case SUBSCRIBE -> subscribe(request.getSubscribe());
            case UNSUBSCRIBE -> stream.unsubscribe(request.getUnsubscribe().getSubscriptionId());
            case GRANT_BYTES -> stream.grant(request.getGrantBytes());
            case REQUEST_NOT_SET ->
                    stream.end(
                            ApiError.badField(
                                    "request", "must be subscribe, unsubscribe or grant_bytes"));
        }
    }

    private void subscribe(Subscribe request) {
        try {
            var partition =
                    new ReadTarget(
                            TopicRefs.key(request.getTopic()),
                            request.getPartition(),
                            optional(request.hasLeaderEpoch(), request.getLeaderEpoch()));
            var isolation = IsolationLevelProtos.fromProto(request.getIsolationLevelValue());
            stream.subscribe(
                    request.getSubscriptionId(),
                    new SubscriptionRequest(
                            partition,
                            StartPositionProtos.fromProto("start", request.getStart(), isolation),
                            optional(
                                    request.hasLastFetchedEpoch()
                                            && request.getLastFetchedEpoch() >= 0,
                                    request.getLastFetchedEpoch()),
                            request.getMaxBytes(),
                            request.getRack(),
                            request.getFromFollower(),
                            optional(request.hasTopicPartitions(), request.getTopicPartitions()),
                            isolation));
        } catch (ApiException e) {
            stream.rejectSubscription(request.getSubscriptionId(), e.error());
        }
    }

    static OptionalInt optional(boolean isSet, int value) {
        return isSet ? OptionalInt.of(value) : OptionalInt.empty();
    }

    @Override
    public void onError(Throwable cancelled) {
        stream.onTransportFailed();
    }

    @Override
    public void onCompleted() {
        stream.end(null);
    }

    @Override
    public boolean isReady() {
        return call.isReady();
    }

    @Override
    public void requestNext() {
        call.request(1);
    }

    @Override
    public void sendStart(int id, long startOffset, ReadBounds bounds) {
        send(response(id, bounds).setStartOffset(startOffset));
    }

    @Override
    public void sendBatches(int id, LogSlice batches, ReadBounds bounds) {
        send(new ZeroCopyFetchResponse(response(id, bounds).build(), batches));
    }

    @Override
    public void sendBatches(int id, ByteBuffer batches, ReadBounds bounds) {
        send(response(id, bounds).setRecordBatches(UnsafeByteOperations.unsafeWrap(batches)));
    }

    @Override
    public void sendRedirect(int id, BrokerRegistration replica) {
        var preferred =
                PreferredReadReplica.newBuilder()
                        .setNodeId(replica.nodeId())
                        .setAddress(replica.clientEndpoint().toString());
        send(FetchResponse.newBuilder().setSubscriptionId(id).setPreferredReadReplica(preferred));
    }

    @Override
    public void sendError(int id, ApiError error) {
        send(
                FetchResponse.newBuilder()
                        .setSubscriptionId(id)
                        .setError(ApiErrorMapper.toStatus(error)));
    }

    @Override
    public void sendPartitionCount(PartitionCount count) {
        send(FetchResponse.newBuilder().setTopicPartitions(PartitionCountProtos.encode(count)));
    }

    @Override
    public void end(@Nullable ApiError error) {
        try {
            if (error == null) {
                call.onCompleted();
            } else {
                call.onError(ApiErrorMapper.toException(error));
            }
        } catch (IllegalStateException closed) {
            // gRPC has already closed the call, because a response could not be sent.
        }
    }

    @Override
    public void reset() {
        send(ZeroCopyFetchResponse.RESET);
    }

    private static FetchResponse.Builder response(int id, ReadBounds bounds) {
        return FetchResponse.newBuilder()
                .setSubscriptionId(id)
                .setHighWatermark(bounds.highWatermark())
                .setLastStableOffset(bounds.lastStableOffset())
                .setLogStartOffset(bounds.logStartOffset())
                .setLeaderEpoch(bounds.leaderEpoch());
    }

    private void send(FetchResponse.Builder response) {
        send(ZeroCopyFetchResponse.of(response.build()));
    }

    private void send(ZeroCopyFetchResponse message) {
        try {
            call.onNext(message);
        } catch (IllegalStateException | StatusRuntimeException closed) {
            // The call ended concurrently.
            stream.onTransportFailed();
        } catch (InternalError unreadable) {
            // A mapped page could not be read, and gRPC has closed the call. When the consumer
            // reconnects, it is served through the file channel or gets a corruption error.
            LOG.error(
                    "Closing a fetch stream because a memory-mapped log segment could not be read",
                    unreadable);
            stream.onTransportFailed();
        }
    }
}

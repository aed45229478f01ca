// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import com.google.protobuf.MessageLite;

import dev.weir.api.v1.DecodeRequest;
import dev.weir.api.v1.DecodeResponse;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.cluster.routing.wire.ListOffsetsCodec;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.broker.service.fetch.wire.DecodeCodec;
import dev.weir.broker.service.fetch.wire.ReadCodec;
import dev.weir.broker.service.fetch.wire.SearchCodec;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Implements the `weir.v1.FetchService` gRPC API with [FetchService]: fetch streams, single reads,
/// offset lookups, record searches and decoding. Never blocks.
public final class FetchGrpcHandler extends FetchServiceGrpc.FetchServiceImplBase {

    private final FetchService service;
    private final RequestResources resources;

    public FetchGrpcHandler(FetchService service, RequestResources resources) {
        this.service = service;
        this.resources = resources;
    }

    /// Opens a `Fetch` stream, whose responses are serialized by [FetchResponseMarshaller].
    public StreamObserver<FetchRequest> open(StreamObserver<ZeroCopyFetchResponse> observer) {
        var call = (ServerCallStreamObserver<ZeroCopyFetchResponse>) observer;
        return new GrpcFetchStream(service, CallerInterceptor.caller(), call);
    }

    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> observer) {
        var epoch = GrpcFetchStream.optional(request.hasLeaderEpoch(), request.getLeaderEpoch());
        call(
                observer,
                ReadCodec::response,
                (caller, memory) -> {
                    var partition = partition(request.getTopic(), request.getPartition(), epoch);
                    return service.read(caller, partition, ReadCodec.query(request), memory);
                });
    }

    @Override
    public void listOffsets(
            ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> observer) {
        var epoch = GrpcFetchStream.optional(request.hasLeaderEpoch(), request.getLeaderEpoch());
        call(
                observer,
                ListOffsetsCodec::response,
                (caller, _) -> {
                    var partition = partition(request.getTopic(), request.getPartition(), epoch);
                    return service.listOffsets(caller, partition, ListOffsetsCodec.query(request));
                });
    }

    @Override
    public void search(SearchRequest request, StreamObserver<SearchResponse> observer) {
        var epoch = OptionalInt.empty();
        call(
                observer,
                SearchCodec::response,
                (caller, memory) -> {
                    var partition = partition(request.getTopic(), request.getPartition(), epoch);
                    return service.search(caller, partition, SearchCodec.query(request), memory);
                });
    }

    @Override
    public void decode(DecodeRequest request, StreamObserver<DecodeResponse> observer) {
        var topic =
                request.hasGroupFilterTopic()
                        ? Optional.of(request.getGroupFilterTopic())
                        : Optional.<TopicRef>empty();
        call(
                observer,
                DecodeCodec::response,
                (caller, memory) ->
                        service.decode(
                                caller,
                                DecodeCodec.records(request),
                                topic.map(TopicRefs::key),
                                memory));
    }

    private static ReadTarget partition(TopicRef topic, int partition, OptionalInt epoch) {
        return new ReadTarget(TopicRefs.key(topic), partition, epoch);
    }

    /// Runs a unary call. Its response is counted in the lease until the transport has sent it.
    private <A, R extends MessageLite> void call(
            StreamObserver<R> observer,
            Function<A, R> encoder,
            BiFunction<RequestContext, FetchMemoryLimiter.Lease, CompletableFuture<A>> handler) {
        var caller = CallerInterceptor.caller();
        var call = (ServerCallStreamObserver<R>) observer;
        var memory = resources.memory(caller).fetch().lease(caller.owner());
        CompletableFuture<A> result;
        try {
            result = handler.apply(caller, memory);
        } catch (ApiException e) {
            memory.close();
            reject(call, caller, e);
            return;
        }
        call.setOnCloseHandler(memory::close);
        call.setOnCancelHandler(
                () -> {
                    result.cancel(false);
                    memory.close();
                });
        var _ =
                result.thenApply(encoder)
                        .whenComplete(
                                (response, failure) -> {
                                    if (failure == null) {
                                        memory.add(response.getSerializedSize());
                                        call.onNext(response);
                                        call.onCompleted();
                                    } else if (!result.isCancelled()) {
                                        reject(call, caller, failure);
                                    }
                                });
    }

    private void reject(StreamObserver<?> call, RequestContext caller, Throwable failure) {
        var error = Failures.toError("the fetch call", failure);
        resources.meters(caller).rejected("fetch", error.reason().name());
        call.onError(ApiErrorMapper.toException(error));
    }
}

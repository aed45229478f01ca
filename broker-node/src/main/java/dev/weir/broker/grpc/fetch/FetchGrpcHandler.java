// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import com.google.protobuf.MessageLite;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.Failures;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.GrpcReadDependencies;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.CallbackLeaderQuery;
import dev.weir.broker.routing.OffsetLookupService;
import dev.weir.broker.routing.RetryingLeaderCall;
import dev.weir.broker.routing.RouteTarget;
import dev.weir.broker.routing.wire.ListOffsetsCodec;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.Partition;

import io.grpc.Channel;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.function.Consumer;

/// Implements the `weir.v1.FetchService` gRPC API: fetch streams, single reads, offset lookups and
/// record searches. Requests for partitions led by other nodes are forwarded. Never blocks.
public final class FetchGrpcHandler extends FetchServiceGrpc.FetchServiceImplBase {

    private final GrpcReadDependencies context;
    private final OffsetLookupService offsets;

    public FetchGrpcHandler(GrpcReadDependencies context, OffsetLookupService offsets) {
        this.offsets = offsets;
        this.context = context;
    }

    /// Opens a `Fetch` stream, whose responses are serialized by [FetchResponseMarshaller].
    public StreamObserver<FetchRequest> open(
            StreamObserver<ZeroCopyFetchResponse> responseObserver) {
        var call = (ServerCallStreamObserver<ZeroCopyFetchResponse>) responseObserver;
        var stream = new FetchStream(context, CallerInterceptor.caller(), call);
        stream.start();
        return stream;
    }

    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> responseObserver) {
        runOrReject(
                responseObserver,
                () -> {
                    var caller = CallerInterceptor.caller();
                    UnaryReadCall.validate(request);
                    var epoch = epoch(request.hasLeaderEpoch(), request.getLeaderEpoch());
                    var leaderTarget =
                            resolveTarget(
                                    caller,
                                    new RequestTarget(
                                            request.getTopic(),
                                            request.getPartition(),
                                            Operation.READ,
                                            epoch),
                                    request.getMaxWaitMs());
                    var memory = context.memory(caller).lease();
                    var query =
                            new ReadQuery(
                                    caller,
                                    request,
                                    leaderTarget.errors(),
                                    responseObserver,
                                    memory);
                    start(caller, leaderTarget, epoch, query, responseObserver, memory::close);
                });
    }

    @Override
    public void listOffsets(
            ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> responseObserver) {
        runOrReject(
                responseObserver,
                () -> {
                    var caller = CallerInterceptor.caller();
                    var epoch = epoch(request.hasLeaderEpoch(), request.getLeaderEpoch());
                    var leaderTarget =
                            resolveTarget(
                                    caller,
                                    new RequestTarget(
                                            request.getTopic(),
                                            request.getPartition(),
                                            Operation.DESCRIBE,
                                            epoch),
                                    0);
                    var result =
                            offsets.lookUp(
                                    caller.withDeadline(leaderTarget.deadlineMs()),
                                    new RouteTarget(
                                            leaderTarget.partition(), leaderTarget.errors()),
                                    ListOffsetsCodec.query(request));
                    ((ServerCallStreamObserver<?>) responseObserver)
                            .setOnCancelHandler(() -> result.cancel(false));
                    var _ =
                            result.whenComplete(
                                    (found, failure) -> {
                                        if (failure == null) {
                                            respond(
                                                    responseObserver,
                                                    ListOffsetsCodec.response(found));
                                        } else if (!result.isCancelled()) {
                                            reject(
                                                    responseObserver,
                                                    caller,
                                                    Failures.toError(
                                                            "the ListOffsets call", failure));
                                        }
                                    });
                });
    }

    @Override
    public void search(SearchRequest request, StreamObserver<SearchResponse> responseObserver) {
        runOrReject(
                responseObserver,
                () -> {
                    var caller = CallerInterceptor.caller();
                    RecordSearchCall.validate(request);
                    var leaderTarget =
                            resolveTarget(
                                    caller,
                                    new RequestTarget(
                                            request.getTopic(),
                                            request.getPartition(),
                                            Operation.READ,
                                            OptionalInt.empty()),
                                    0);
                    var memory = context.memory(caller).lease();
                    var query =
                            new SearchQuery(
                                    caller,
                                    request,
                                    leaderTarget.errors(),
                                    responseObserver,
                                    memory);
                    start(
                            caller,
                            leaderTarget,
                            OptionalInt.empty(),
                            query,
                            responseObserver,
                            memory::close);
                });
    }

    private final class SearchQuery extends CallbackLeaderQuery<SearchResponse> {

        private final SearchRequest request;
        private final PartitionErrors errors;
        private final FetchMemoryLimiter.Lease memory;
        private volatile @Nullable RecordSearchCall activeCall;

        SearchQuery(
                RequestContext caller,
                SearchRequest request,
                PartitionErrors errors,
                StreamObserver<SearchResponse> responseObserver,
                FetchMemoryLimiter.Lease memory) {
            super(
                    response -> respond(responseObserver, response, memory),
                    error -> reject(responseObserver, caller, error));
            this.memory = memory;
            this.request = request;
            this.errors = errors;
        }

        @Override
        public void execute(Partition replica, Consumer<ApiError> onRejected) {
            var call =
                    new RecordSearchCall(
                            context,
                            request,
                            replica,
                            errors,
                            memory,
                            this::onResponse,
                            onRejected);
            activeCall = call;
            call.start();
        }

        @Override
        public void cancel() {
            var call = activeCall;
            if (call != null) {
                call.cancel();
            }
        }

        @Override
        public void executeRemote(Channel leader, StreamObserver<SearchResponse> observer) {
            FetchServiceGrpc.newStub(leader).search(request, observer);
        }
    }

    /// The unresolved partition and leader epoch of a request, and the operation to authorize.
    private record RequestTarget(
            TopicRef topic, int partition, Operation operation, OptionalInt leaderEpoch) {}

    private RetryingLeaderCall.Target resolveTarget(
            RequestContext caller, RequestTarget target, long waitMs) {
        var topic = context.router().topic(TopicRefs.key(target.topic), caller, target.operation);
        int partition = topic.partition(target.partition).partition();
        long nowMs = StreamTimer.nowMs();
        return new RetryingLeaderCall.Target(
                caller,
                new TopicIdPartition(topic.topicId(), partition),
                new PartitionErrors(topic.name(), partition, target.leaderEpoch),
                nowMs + caller.timeoutMs(nowMs, ApiLimits.ACK_TIMEOUT_MS + waitMs));
    }

    /// Runs the query on the partition's leader. A request that was already forwarded is executed
    /// only locally.
    ///
    /// @param onEnded run when the response has been sent or the call is cancelled
    private <A> void start(
            RequestContext caller,
            RetryingLeaderCall.Target leaderTarget,
            OptionalInt epoch,
            CallbackLeaderQuery<A> query,
            StreamObserver<A> responseObserver,
            Runnable onEnded) {
        var call =
                new RetryingLeaderCall<>(
                        context.forwarding(), context.router().partitions(), leaderTarget, query);
        var observer = (ServerCallStreamObserver<A>) responseObserver;
        observer.setOnCloseHandler(onEnded);
        observer.setOnCancelHandler(
                () -> {
                    call.cancel();
                    query.cancel();
                    onEnded.run();
                });
        if (caller.isForwarded()) {
            query.execute(
                    context.router().replica(leaderTarget.partition(), epoch), query::onRejected);
        } else {
            call.start();
        }
    }

    private final class ReadQuery extends CallbackLeaderQuery<ReadResponse> {

        private final RequestContext caller;
        private final ReadRequest request;
        private final PartitionErrors errors;
        private final FetchMemoryLimiter.Lease memory;
        private volatile @Nullable UnaryReadCall activeCall;

        ReadQuery(
                RequestContext caller,
                ReadRequest request,
                PartitionErrors errors,
                StreamObserver<ReadResponse> responseObserver,
                FetchMemoryLimiter.Lease memory) {
            super(
                    response -> respond(responseObserver, response, memory),
                    error -> reject(responseObserver, caller, error));
            this.caller = caller;
            this.request = request;
            this.errors = errors;
            this.memory = memory;
        }

        @Override
        public void execute(Partition replica, Consumer<ApiError> onRejected) {
            var callContext =
                    new UnaryReadCall.CallContext(
                            replica, errors, memory, this::onResponse, onRejected);
            var call = new UnaryReadCall(context, caller, request, callContext);
            activeCall = call;
            call.start();
        }

        @Override
        public void cancel() {
            var call = activeCall;
            if (call != null) {
                call.cancel();
            }
        }

        @Override
        public void executeRemote(Channel leader, StreamObserver<ReadResponse> observer) {
            FetchServiceGrpc.newStub(leader).read(request, observer);
        }
    }

    private static OptionalInt epoch(boolean isSet, int epoch) {
        return isSet ? OptionalInt.of(epoch) : OptionalInt.empty();
    }

    /// Responds with records, which are counted until the transport has sent them.
    private static <A extends MessageLite> void respond(
            StreamObserver<A> responseObserver, A response, FetchMemoryLimiter.Lease memory) {
        memory.add(response.getSerializedSize());
        respond(responseObserver, response);
    }

    private static <A> void respond(StreamObserver<A> responseObserver, A response) {
        responseObserver.onNext(response);
        responseObserver.onCompleted();
    }

    private void runOrReject(StreamObserver<?> responseObserver, Runnable call) {
        try {
            call.run();
        } catch (ApiException e) {
            reject(responseObserver, CallerInterceptor.caller(), e.error());
        }
    }

    private void reject(StreamObserver<?> responseObserver, RequestContext caller, ApiError error) {
        context.meters(caller).rejected("fetch", error.reason().name());
        responseObserver.onError(ApiErrorMapper.toException(error));
    }
}

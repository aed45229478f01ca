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
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.grpc.CallGuard;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.LeaderCall;
import dev.weir.broker.routing.LocalQuestion;
import dev.weir.broker.routing.OffsetsQuestion;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.turns.StreamTimers;

import io.grpc.Channel;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.function.Consumer;

/// `weir.v1.FetchService`. Nothing here blocks.
public final class FetchService extends FetchServiceGrpc.FetchServiceImplBase {

    private final FetchContext context;

    public FetchService(FetchContext context) {
        this.context = context;
    }

    /// Serves `Fetch`, whose answers are written by [FetchAnswerMarshaller].
    public StreamObserver<FetchRequest> open(StreamObserver<FetchAnswer> answers) {
        var call = (ServerCallStreamObserver<FetchAnswer>) answers;
        var stream = new FetchStream(context, CallGuard.caller(), call);
        stream.start();
        return stream;
    }

    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> answer) {
        refusing(
                answer,
                () -> {
                    var caller = CallGuard.caller();
                    ReadCall.check(request);
                    var epoch = epoch(request.hasLeaderEpoch(), request.getLeaderEpoch());
                    var subject =
                            subject(
                                    caller,
                                    new Asked(
                                            request.getTopic(),
                                            request.getPartition(),
                                            Operation.READ,
                                            epoch),
                                    request.getMaxWaitMs());
                    var memory = context.memory().lease();
                    var question = new ReadQuestion(request, subject.errors(), answer, memory);
                    start(caller, subject, epoch, question, answer, memory::close);
                });
    }

    @Override
    public void listOffsets(
            ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> answer) {
        refusing(
                answer,
                () -> {
                    var caller = CallGuard.caller();
                    var epoch = epoch(request.hasLeaderEpoch(), request.getLeaderEpoch());
                    var subject =
                            subject(
                                    caller,
                                    new Asked(
                                            request.getTopic(),
                                            request.getPartition(),
                                            Operation.DESCRIBE,
                                            epoch),
                                    0);
                    var question =
                            new OffsetsQuestion(
                                    request,
                                    subject.errors(),
                                    response -> end(answer, response),
                                    error -> refuse(answer, error));
                    start(caller, subject, epoch, question, answer, () -> {});
                });
    }

    @Override
    public void search(SearchRequest request, StreamObserver<SearchResponse> answer) {
        refusing(
                answer,
                () -> {
                    var caller = CallGuard.caller();
                    SearchCall.check(request);
                    var subject =
                            subject(
                                    caller,
                                    new Asked(
                                            request.getTopic(),
                                            request.getPartition(),
                                            Operation.READ,
                                            OptionalInt.empty()),
                                    0);
                    var memory = context.memory().lease();
                    var question = new SearchQuestion(request, subject.errors(), answer, memory);
                    start(caller, subject, OptionalInt.empty(), question, answer, memory::close);
                });
    }

    private final class SearchQuestion extends LocalQuestion<SearchResponse> {

        private final SearchRequest request;
        private final PartitionErrors errors;
        private final FetchMemory.Lease memory;
        private volatile @Nullable SearchCall under;

        SearchQuestion(
                SearchRequest request,
                PartitionErrors errors,
                StreamObserver<SearchResponse> answer,
                FetchMemory.Lease memory) {
            super(response -> end(answer, response, memory), error -> refuse(answer, error));
            this.memory = memory;
            this.request = request;
            this.errors = errors;
        }

        @Override
        public void ask(Partition replica, Consumer<ApiError> refusal) {
            var call =
                    new SearchCall(
                            context, request, replica, errors, memory, this::answered, refusal);
            under = call;
            call.start();
        }

        @Override
        public void cancel() {
            var call = under;
            if (call != null) {
                call.cancel();
            }
        }

        @Override
        public void there(Channel leader, StreamObserver<SearchResponse> observer) {
            FetchServiceGrpc.newStub(leader).search(request, observer);
        }
    }

    /// What a request names.
    private record Asked(
            TopicRef topic, int partition, Operation operation, OptionalInt leaderEpoch) {}

    private LeaderCall.Subject subject(Caller caller, Asked asked, long waitMs) {
        var topic = context.router().topic(TopicRefs.key(asked.topic), caller, asked.operation);
        int partition = PartitionRouter.partition(topic, asked.partition);
        long nowMs = StreamTimers.nowMs();
        return new LeaderCall.Subject(
                caller.principal(),
                new TopicIdPartition(topic.topicId(), partition),
                new PartitionErrors(topic.name(), partition, asked.leaderEpoch),
                nowMs + caller.timeLeftMs(nowMs, ApiLimits.ACK_TIMEOUT_MS + waitMs));
    }

    /// Another node's question is answered here or not at all.
    ///
    /// @param onEnded run when the response has been sent or the call is cancelled
    private <A> void start(
            Caller caller,
            LeaderCall.Subject subject,
            OptionalInt epoch,
            LocalQuestion<A> question,
            StreamObserver<A> answer,
            Runnable onEnded) {
        var call =
                new LeaderCall<>(
                        context.forwarding(), context.router().partitions(), subject, question);
        var observer = (ServerCallStreamObserver<A>) answer;
        observer.setOnCloseHandler(onEnded);
        observer.setOnCancelHandler(
                () -> {
                    call.cancel();
                    question.cancel();
                    onEnded.run();
                });
        if (caller.isForwarded()) {
            question.ask(context.router().replica(subject.partition(), epoch), question::refused);
        } else {
            call.start();
        }
    }

    private final class ReadQuestion extends LocalQuestion<ReadResponse> {

        private final ReadRequest request;
        private final PartitionErrors errors;
        private final FetchMemory.Lease memory;
        private volatile @Nullable ReadCall under;

        ReadQuestion(
                ReadRequest request,
                PartitionErrors errors,
                StreamObserver<ReadResponse> answer,
                FetchMemory.Lease memory) {
            super(response -> end(answer, response, memory), error -> refuse(answer, error));
            this.request = request;
            this.errors = errors;
            this.memory = memory;
        }

        @Override
        public void ask(Partition replica, Consumer<ApiError> refusal) {
            var place = new ReadCall.Place(replica, errors, memory, this::answered, refusal);
            var call = new ReadCall(context, request, place);
            under = call;
            call.start();
        }

        @Override
        public void cancel() {
            var call = under;
            if (call != null) {
                call.cancel();
            }
        }

        @Override
        public void there(Channel leader, StreamObserver<ReadResponse> observer) {
            FetchServiceGrpc.newStub(leader).read(request, observer);
        }
    }

    private static OptionalInt epoch(boolean isNamed, int epoch) {
        return isNamed ? OptionalInt.of(epoch) : OptionalInt.empty();
    }

    /// Responds with records, which are counted until the transport has sent them.
    private static <A extends MessageLite> void end(
            StreamObserver<A> answer, A response, FetchMemory.Lease memory) {
        memory.add(response.getSerializedSize());
        end(answer, response);
    }

    private static <A> void end(StreamObserver<A> answer, A response) {
        answer.onNext(response);
        answer.onCompleted();
    }

    private void refusing(StreamObserver<?> answer, Runnable call) {
        try {
            call.run();
        } catch (ApiException e) {
            refuse(answer, e.error());
        }
    }

    private void refuse(StreamObserver<?> answer, ApiError error) {
        context.meters().refused("fetch", error.reason().name());
        answer.onError(ErrorMapping.toException(error));
    }
}

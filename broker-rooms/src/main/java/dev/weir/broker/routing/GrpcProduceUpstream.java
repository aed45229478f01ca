// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.net.ForwardHeaders;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.Caller;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.Receipt;
import dev.weir.turns.StreamTimers;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// A [ProduceUpstream] over the connection to the node.
///
/// Nothing is given to it before the connection takes messages: what is not sent is known not to be
/// stored.
final class GrpcProduceUpstream
        implements ProduceUpstream, ClientResponseObserver<ProduceRequest, ProduceResponse> {

    private final int nodeId;
    private final Events events;
    private final AtomicLong creditBytes = new AtomicLong(CREDIT_BYTES);
    private @Nullable ClientCallStreamObserver<ProduceRequest> call;
    private boolean isClosed;

    private GrpcProduceUpstream(int nodeId, Events events) {
        this.nodeId = nodeId;
        this.events = events;
    }

    static ProduceUpstream open(int nodeId, Channel channel, Caller caller, Events events) {
        var upstream = new GrpcProduceUpstream(nodeId, events);
        var stub =
                ProduceServiceGrpc.newStub(channel)
                        .withInterceptors(ForwardHeaders.marking(caller.principal()));
        var bounded =
                caller.deadlineMs() == Caller.NO_DEADLINE
                        ? stub
                        : stub.withDeadlineAfter(
                                caller.deadlineMs() - StreamTimers.nowMs(), TimeUnit.MILLISECONDS);
        // In a context of its own: the end of the call that this thread serves must not end it.
        Context.ROOT.run(() -> bounded.produce(upstream));
        return upstream;
    }

    @Override
    public int nodeId() {
        return nodeId;
    }

    @Override
    public boolean trySend(Request request) {
        var stream = call;
        if (isClosed || stream == null || !stream.isReady()) {
            return false;
        }
        var message = message(request);
        int size = message.getSerializedSize();
        if (Math.min(size, CREDIT_BYTES) > creditBytes.get()) {
            return false;
        }
        creditBytes.addAndGet(-size);
        stream.onNext(message);
        return true;
    }

    private static ProduceRequest message(Request request) {
        var partition = request.partition();
        return ProduceRequest.newBuilder()
                .setRequestId(request.id())
                .setTopic(TopicRefs.ref(partition.topicId()))
                .setPartition(partition.partition())
                .setAcks(acks(request.acks()))
                .setLeaderEpoch(request.leaderEpoch())
                .setKeepOffsets(request.keepsOffsets())
                .setRecordBatch(UnsafeByteOperations.unsafeWrap(request.batch()))
                .build();
    }

    /// Who wants no answer gets none; this node needs one, to know when to forget the batch.
    private static dev.weir.api.v1.Acks acks(Acks acks) {
        return switch (acks) {
            case ALL -> dev.weir.api.v1.Acks.ACKS_ALL;
            case LEADER, NONE -> dev.weir.api.v1.Acks.ACKS_LEADER;
        };
    }

    @Override
    public void close(boolean isAnswered) {
        var stream = call;
        if (!isClosed && stream != null) {
            isClosed = true;
            if (isAnswered) {
                stream.onCompleted();
            } else {
                stream.cancel("the sender is gone", null);
            }
        }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<ProduceRequest> stream) {
        call = stream;
        stream.setOnReadyHandler(events::ready);
    }

    @Override
    public void onNext(ProduceResponse response) {
        creditBytes.addAndGet(response.getCreditBytes());
        if (response.hasError()) {
            events.refused(response.getRequestId(), ErrorMapping.toError(response.getError()));
        } else if (response.getReceiptsCount() > 0) {
            events.stored(response.getRequestId(), receipt(response.getReceipts(0)));
        } else {
            events.ready();
        }
    }

    private static Receipt receipt(dev.weir.api.v1.Receipt receipt) {
        return new Receipt(
                receipt.getBaseOffset(),
                receipt.getRecordCount(),
                receipt.getLeaderEpoch(),
                durability(receipt.getDurability()),
                receipt.getReplicasList(),
                receipt.getDurableReplicasList(),
                receipt.getDuplicate(),
                receipt.hasLogAppendTimeMs() ? receipt.getLogAppendTimeMs() : Receipt.NO_TIME);
    }

    /// A level that only a newer node knows is at least the weakest.
    private static Durability durability(dev.weir.api.v1.Durability level) {
        return switch (level) {
            case DURABILITY_FSYNC -> Durability.FSYNC;
            case DURABILITY_REPLICATED -> Durability.REPLICATED;
            case DURABILITY_LEADER, DURABILITY_UNSPECIFIED, UNRECOGNIZED -> Durability.LEADER;
        };
    }

    @Override
    public void onError(Throwable cause) {
        events.ended(this, cause);
    }

    @Override
    public void onCompleted() {
        events.ended(this, new IllegalStateException("the node ended the stream"));
    }
}

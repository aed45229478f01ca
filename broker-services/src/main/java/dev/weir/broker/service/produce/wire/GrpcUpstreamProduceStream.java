// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.wire;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;

import io.grpc.Channel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicLong;

/// Forwards produced batches to a leader on another node over a gRPC produce stream.
///
/// A batch is handed to gRPC only when the connection is ready, so a batch that was not sent is
/// known not to be stored.
final class GrpcUpstreamProduceStream
        implements UpstreamProduceStream, ClientResponseObserver<ProduceRequest, ProduceResponse> {

    private final int nodeId;
    private final Listener listener;
    private final AtomicLong creditBytes = new AtomicLong(CREDIT_BYTES);
    private @Nullable ClientCallStreamObserver<ProduceRequest> call;
    private boolean isClosed;

    private GrpcUpstreamProduceStream(int nodeId, Listener listener) {
        this.nodeId = nodeId;
        this.listener = listener;
    }

    static UpstreamProduceStream open(int nodeId, Channel channel, Listener listener) {
        var upstream = new GrpcUpstreamProduceStream(nodeId, listener);
        ProduceServiceGrpc.newStub(channel).produce(upstream);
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
        var message =
                ProduceRequest.newBuilder()
                        .setRequestId(request.id())
                        .setTopic(TopicRefs.ref(partition.topicId()))
                        .setPartition(partition.partition())
                        .setAcks(acks(request.acks()))
                        .setLeaderEpoch(request.leaderEpoch())
                        .setKeepOffsets(request.keepsOffsets())
                        .setTransactionalId(request.transactionalId());
        var batch = UnsafeByteOperations.unsafeWrap(request.batch());
        var condition = request.condition();
        return condition == null
                ? message.setRecordBatch(batch).build()
                : message.setConditional(ProduceConditionMessages.encode(condition, batch)).build();
    }

    /// Converts `acks`, raising `NONE` to `LEADER`: this node needs a response to release the batch
    /// even if the client does not.
    private static dev.weir.api.v1.Acks acks(Acks acks) {
        return switch (acks) {
            case ALL -> dev.weir.api.v1.Acks.ACKS_ALL;
            case LEADER, NONE -> dev.weir.api.v1.Acks.ACKS_LEADER;
        };
    }

    @Override
    public void close(boolean isDrained) {
        var stream = call;
        if (!isClosed && stream != null) {
            isClosed = true;
            if (isDrained) {
                stream.onCompleted();
            } else {
                stream.cancel("the forwarded produce session ended", null);
            }
        }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<ProduceRequest> stream) {
        call = stream;
        stream.setOnReadyHandler(listener::onReady);
    }

    @Override
    public void onNext(ProduceResponse response) {
        creditBytes.addAndGet(response.getCreditBytes());
        if (response.hasError()) {
            listener.onRejected(
                    response.getRequestId(), ApiErrorMapper.toError(response.getError()));
        } else if (response.getReceiptsCount() > 0) {
            listener.onStored(response.getRequestId(), receipt(response.getReceipts(0)));
        } else {
            listener.onReady();
        }
    }

    private static ProduceReceipt receipt(dev.weir.api.v1.Receipt receipt) {
        return new ProduceReceipt(
                receipt.getBaseOffset(),
                receipt.getRecordCount(),
                receipt.getLeaderEpoch(),
                durability(receipt.getDurability()),
                receipt.getReplicasList(),
                receipt.getDurableReplicasList(),
                receipt.getDuplicate(),
                receipt.hasLogAppendTimeMs()
                        ? receipt.getLogAppendTimeMs()
                        : ProduceReceipt.NO_TIMESTAMP);
    }

    /// Converts a durability level. A level known only to newer nodes is treated as the weakest.
    private static Durability durability(dev.weir.api.v1.Durability level) {
        return switch (level) {
            case DURABILITY_FSYNC -> Durability.FSYNC;
            case DURABILITY_REPLICATED -> Durability.REPLICATED;
            case DURABILITY_LEADER, DURABILITY_UNSPECIFIED, UNRECOGNIZED -> Durability.LEADER;
        };
    }

    @Override
    public void onError(Throwable cause) {
        listener.onEnded(this, cause);
    }

    @Override
    public void onCompleted() {
        listener.onEnded(
                this, new IllegalStateException("the leader closed the forwarded produce stream"));
    }
}

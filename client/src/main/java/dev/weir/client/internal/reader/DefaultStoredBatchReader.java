// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.ClientException;
import dev.weir.client.StartPosition;
import dev.weir.client.StoredBatchReader;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import org.jspecify.annotations.Nullable;

import java.util.HexFormat;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Implements [StoredBatchReader], which reads whole record batches from one partition. Each seek
/// starts a new streaming fetch. Not thread-safe.
public final class DefaultStoredBatchReader implements StoredBatchReader {
    private static final long CREDIT_BYTES = 2 << 20;

    private final NodeConnections nodes;
    private final RetryingRpcClient rpc;
    private final TopicPartition partition;
    private final TopicRef topic;
    private BlockingQueue<FetchStreamCall.Event> events = new LinkedBlockingQueue<>();
    private @Nullable FetchStreamCall call;

    public DefaultStoredBatchReader(
            RetryingRpcClient rpc, TopicPartition partition, String topicId) {
        this.nodes = rpc.nodes();
        this.rpc = rpc;
        this.partition = partition;
        this.topic =
                TopicRef.newBuilder()
                        .setId(ByteString.copyFrom(HexFormat.of().parseHex(topicId)))
                        .build();
    }

    @Override
    public Bounds bounds() {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition.partition())
                        .setPosition(ProtoConverter.startPosition(StartPosition.LATEST))
                        .build();
        var response =
                rpc.queryLeader(
                        partition,
                        channel -> FetchServiceGrpc.newBlockingStub(channel).listOffsets(request));
        return new BoundsImpl(
                response.getLogStartOffset(),
                response.getHighWatermark(),
                response.getLastStableOffset());
    }

    @Override
    public void seek(long offset) {
        close();
        var address = rpc.routeToLeader(partition);
        events = new LinkedBlockingQueue<>();
        var opened = new FetchStreamCall(address, nodes.channel(address), CREDIT_BYTES, events);
        call = opened;
        opened.subscribe(
                Subscribe.newBuilder()
                        .setSubscriptionId(1)
                        .setTopic(topic)
                        .setPartition(partition.partition())
                        .setStart(ProtoConverter.startPosition(StartPosition.at(offset)))
                        .build());
    }

    @Override
    public Chunk next() {
        var current = call;
        if (current == null) {
            throw new IllegalStateException("call seek before reading from " + partition);
        }
        long deadlineNs = System.nanoTime() + rpc.timeout().toNanos();
        while (true) {
            var response = receive(current, deadlineNs);
            if (response.hasError()) {
                throw GrpcErrorMapper.toException(response.getError());
            }
            var batches = response.getRecordBatches();
            if (!batches.isEmpty()) {
                current.onConsumed(batches.size());
                return new ChunkImpl(
                        batches.asReadOnlyByteBuffer().slice(),
                        response.getLastStableOffset(),
                        response.getLeaderEpoch());
            }
        }
    }

    private FetchResponse receive(FetchStreamCall current, long deadlineNs) {
        FetchStreamCall.Event event;
        try {
            event = events.poll(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ClientException.Unreachable("interrupted", e);
        }
        if (event instanceof FetchStreamCall.Event.Received received) {
            return received.response();
        }
        var failure =
                event instanceof FetchStreamCall.Event.Ended ended
                        ? ended.failure()
                        : new ClientException.Unreachable(
                                current.node() + " sent no records within the request timeout",
                                null);
        if (failure instanceof ClientException.Unreachable) {
            nodes.markUnreachable(current.node());
        }
        throw failure;
    }

    @Override
    public void close() {
        if (call != null) {
            call.cancel();
            call = null;
        }
    }
}

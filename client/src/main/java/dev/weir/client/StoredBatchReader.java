// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.TopicRef;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Reads the committed record batches of one partition as they are stored, without decoding or
/// validating them. Batches of aborted transactions are left out or replaced by empty batches;
/// markers are included. It is the counterpart of [OffsetPreservingWriter], for tools that copy
/// logs.
///
/// The topic is addressed by its ID, so a topic that is deleted and created again fails with
/// `UNKNOWN_TOPIC_ID`. Reads are not retried, because the log may have been truncated while its
/// leader changed: after a failure, check the [#bounds] and [#seek] again. About 2 MiB plus one
/// batch are buffered.
///
/// Not thread-safe.
public final class StoredBatchReader implements AutoCloseable {
    private static final long CREDIT_BYTES = 2 << 20;

    private final NodeConnections nodes;
    private final RetryingRpcClient rpc;
    private final TopicPartition partition;
    private final TopicRef topic;
    private BlockingQueue<FetchStreamCall.Event> events = new LinkedBlockingQueue<>();
    private @Nullable FetchStreamCall call;

    /// The range of readable offsets.
    public sealed interface Bounds permits Results.BoundsImpl {

        /// Returns the first retained offset, inclusive.
        long logStartOffset();

        /// Returns the end of the replicated records, exclusive.
        long highWatermark();

        /// Returns the end of the readable records, exclusive; below the high watermark while a
        /// transaction is open.
        long lastStableOffset();
    }

    /// The batches of one fetch response.
    public sealed interface Chunk permits Results.ChunkImpl {

        /// Returns at least one whole v2 batch, in offset order; read-only.
        ByteBuffer batches();

        /// Returns the end of the readable records when the batches were read, exclusive.
        long lastStableOffset();

        /// Returns the epoch of the leader that served them.
        int leaderEpoch();
    }

    StoredBatchReader(RetryingRpcClient rpc, TopicPartition partition, String topicId) {
        this.nodes = rpc.nodes();
        this.rpc = rpc;
        this.partition = partition;
        this.topic =
                TopicRef.newBuilder()
                        .setId(ByteString.copyFrom(HexFormat.of().parseHex(topicId)))
                        .build();
    }

    /// Asks the leader for the partition's offsets. Retries until the request timeout.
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
                        channel ->
                                rpc.withAttemptDeadline(FetchServiceGrpc.newBlockingStub(channel))
                                        .listOffsets(request));
        return new Results.BoundsImpl(
                response.getLogStartOffset(),
                response.getHighWatermark(),
                response.hasLastStableOffset()
                        ? response.getLastStableOffset()
                        : response.getHighWatermark());
    }

    /// Starts reading from the current leader, at the batch that contains `offset` or, if
    /// compaction has removed that batch, at the next one.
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

    /// Blocks until the next batches arrive. Call it only while records below a known last stable
    /// offset remain to be read.
    ///
    /// @throws ClientException if the fetch fails, or nothing arrives within the request timeout
    /// @throws IllegalStateException if [#seek] has not been called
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
                return new Results.ChunkImpl(
                        batches.asReadOnlyByteBuffer().slice(),
                        response.hasLastStableOffset()
                                ? response.getLastStableOffset()
                                : response.getHighWatermark(),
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

    /// Cancels the fetch stream, if there is one.
    @Override
    public void close() {
        if (call != null) {
            call.cancel();
            call = null;
        }
    }
}

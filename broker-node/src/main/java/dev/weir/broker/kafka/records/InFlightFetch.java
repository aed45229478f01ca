// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.segment.LogSlice;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Future;

/// The state of one `Fetch` request in progress: its size limits, its memory lease, and the
/// response built so far.
///
/// Not thread-safe: confined to the serial executor of its [FetchSession].
final class InFlightFetch {

    /// The maximum response size, regardless of the client's limit. A response stays in memory
    /// until the client has read it.
    private static final int MAX_RESPONSE_BYTES = 16 << 20;

    /// The processing stage of the fetch.
    enum Stage {
        READING,
        WAITING,
        READING_AGAIN,
        COMPLETED
    }

    private final FetchRequestData request;
    private final KafkaCall call;
    private final OptionalLong receivedNs = OptionalLong.of(System.nanoTime());
    private final boolean isFull;
    private final FetchResponseData response;
    private final int minBytes;
    private final int maxBytes;
    private final LinkedHashSet<CachedPartition> touched = new LinkedHashSet<>();
    private final @Nullable ReadReplicaRedirectTracker redirects;
    private final FetchMemoryLimiter.Lease memory;

    /// The size of the batches that are held for the response.
    private long heldBytes;

    private long sentBytes;
    private boolean mustRespond;
    private boolean isSizeLimitReached;
    private Stage stage = Stage.READING;
    private @Nullable Future<?> timer;

    /// Creates the state for a request. Must be called on the connection's event loop.
    ///
    /// @param isFull whether the response also lists unchanged partitions
    /// @param sessionId the session id for the response, or 0 for none
    InFlightFetch(FetchRequestData request, KafkaCall call, boolean isFull, int sessionId) {
        this.request = request;
        this.call = call;
        this.isFull = isFull;
        this.response = new FetchResponseData().setSessionId(sessionId);
        this.memory = call.leaseFetchMemory();
        this.maxBytes =
                Math.clamp(
                        Math.min(request.maxBytes(), call.fetchMemory().maxResponseBytes()),
                        1,
                        MAX_RESPONSE_BYTES);
        this.minBytes = Math.min(maxBytes, request.minBytes());
        this.redirects =
                request.rackId().isEmpty()
                        ? null
                        : call.connectionAttribute(
                                ReadReplicaRedirectTracker.class, ReadReplicaRedirectTracker::new);
    }

    /// Returns the connection's earlier redirects, or `null` if the client did not send a rack.
    @Nullable ReadReplicaRedirectTracker redirects() {
        return redirects;
    }

    FetchRequestData request() {
        return request;
    }

    /// Returns the `System.nanoTime` at which the node had received the request.
    OptionalLong receivedNs() {
        return receivedNs;
    }

    IsolationLevel isolation() {
        return KafkaIsolationLevels.of(request.isolationLevel());
    }

    KafkaCall call() {
        return call;
    }

    FetchResponseData response() {
        return response;
    }

    boolean isFull() {
        return isFull;
    }

    Stage stage() {
        return stage;
    }

    void transitionTo(Stage next) {
        stage = next;
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    /// Sets the timeout of the current stage. The next [#transitionTo] cancels it.
    void setTimer(Future<?> future) {
        timer = future;
    }

    /// Adds a partition to this fetch and starts its response entry, unless it was already added.
    void touch(CachedPartition partition) {
        if (touched.add(partition)) {
            partition.startResponse(isolation());
        }
    }

    Collection<CachedPartition> touched() {
        return touched;
    }

    /// Makes the fetch complete without waiting for `min_bytes`, for example to report an error.
    void requireResponse() {
        mustRespond = true;
    }

    /// Returns whether a slice that arrives during the wait completes the fetch, and fits in the
    /// response as it is.
    boolean accepts(CachedPartition partition, LogSlice slice) {
        return fits(partition, slice) && (holdsRecords() || slice.sizeBytes() >= minBytes);
    }

    /// Returns whether a slice is within the size limits of the response and of its partition.
    boolean fits(CachedPartition partition, LogSlice slice) {
        return slice.sizeBytes() <= Math.min(remainingBytes(), partition.maxBytes());
    }

    /// Makes the fetch complete with the records that it holds, because the next batch does not
    /// fit.
    void markSizeLimitReached() {
        isSizeLimitReached = true;
        mustRespond = true;
    }

    /// Returns the number of bytes that may still be read for the response.
    int remainingBytes() {
        return isSizeLimitReached || isMemoryFull() ? 0 : (int) Math.max(0, maxBytes - heldBytes);
    }

    /// Returns whether the memory limit of one response is reached. Many small slices can use much
    /// more memory than the size of their batches.
    private boolean isMemoryFull() {
        return memory.heldBytes() >= call.fetchMemory().maxResponseBytes();
    }

    /// Reserves memory for a slice and transfers it to its partition for the response.
    ///
    /// @return `false` if there is no memory; the caller then still owns the slice
    boolean tryHold(CachedPartition partition, FetchOutcome.Data read) {
        var slice = read.slice();
        if (!memory.tryAdd(slice.memoryBytes())) {
            return false;
        }
        heldBytes += slice.sizeBytes();
        partition.hold(read);
        return true;
    }

    boolean holdsRecords() {
        return heldBytes > 0;
    }

    /// Releases the held slices. Their partitions remember the size and read them again later.
    void releaseRecords() {
        for (var partition : touched) {
            var slice = partition.release();
            if (slice != null) {
                partition.observe(slice);
            }
        }
        heldBytes = 0;
        memory.release();
    }

    /// Runs `onReserved` once `bytes` are reserved, so that the next [#tryHold] succeeds.
    void awaitMemory(long bytes, Runnable onReserved) {
        memory.await(bytes, onReserved);
    }

    /// Returns whether the fetch should complete now. This includes a partition reaching its size
    /// limit, because waiting cannot add to it.
    boolean isSatisfied() {
        long bytes = 0;
        for (var partition : touched) {
            bytes += partition.bytes();
            if (partition.bytes() > 0 && partition.isFull()) {
                return true;
            }
        }
        return mustRespond || bytes >= minBytes || isMemoryFull();
    }

    /// Returns whether the response refuses a partition because its leader has changed.
    boolean reportsLeaderChange() {
        for (var partition : touched) {
            short error = partition.responseData().errorCode();
            if (error == Errors.NOT_LEADER_OR_FOLLOWER.code()
                    || error == Errors.FENCED_LEADER_EPOCH.code()) {
                return true;
            }
        }
        return false;
    }

    /// Returns the size of the records in the response. Valid after [#respond].
    long sentBytes() {
        return sentBytes;
    }

    /// Sends the response with the records held so far.
    void respond() {
        var sent = new ArrayList<LogSlice>();
        FetchableTopicResponse topic = null;
        for (var partition : touched) {
            var slice = partition.release();
            if (slice != null) {
                sent.add(slice);
                sentBytes += attachRecords(partition, slice);
            }
            // recordSentState() must come first, because it has to run for full fetches too.
            if (partition.recordSentState() || isFull) {
                var name = partition.key();
                if (topic == null
                        || !topic.topic().equals(name.topic())
                        || !topic.topicId().equals(name.topicId())) {
                    topic =
                            new FetchableTopicResponse()
                                    .setTopic(name.topic())
                                    .setTopicId(name.topicId());
                    response.responses().add(topic);
                }
                topic.partitions().add(partition.responseData());
            }
        }
        call.respond(
                response,
                () -> {
                    sent.forEach(LogSlice::release);
                    memory.close();
                });
    }

    private int attachRecords(CachedPartition partition, LogSlice slice) {
        if (slice.sizeBytes() == 0) {
            return 0;
        }
        partition.responseData().setRecords(MemoryRecords.readableRecords(slice.buffer()));
        return slice.sizeBytes();
    }

    /// Tracks the offsets at which one client connection was redirected to preferred read replicas
    /// (KIP-392).
    ///
    /// A consumer that returns to the leader with the same offset could not read from the replica:
    /// the replica may be unreachable, catching up or corrupt. The leader then serves that fetch
    /// itself, so the consumer makes progress instead of alternating between the two nodes.
    ///
    /// Thread-safe. Holds at most [#MAX_PARTITIONS] entries.
    static final class ReadReplicaRedirectTracker implements AutoCloseable {

        private static final int MAX_PARTITIONS = 10_000;

        private final Map<TopicIdPartition, Long> offsets = new HashMap<>();

        /// Records a redirect.
        ///
        /// @return `false` if the previous redirect for this partition was at the same offset
        synchronized boolean tryRedirect(TopicIdPartition partition, long offset) {
            if (offsets.size() >= MAX_PARTITIONS && !offsets.containsKey(partition)) {
                offsets.clear();
            }
            var previous = offsets.put(partition, offset);
            return previous == null || previous != offset;
        }

        @Override
        public synchronized void close() {
            offsets.clear();
        }
    }
}

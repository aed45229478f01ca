// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.log.LogSlice;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.concurrent.Future;

/// One fetch on its way, and what it has found so far.
///
/// **Threading:** the turns of its [FetchSession].
final class InFlightFetch {

    /// Most bytes of one answer, whatever the client would take: they are in memory until it has
    /// read them.
    private static final int MAX_RESPONSE_BYTES = 16 << 20;

    /// How far it is.
    enum Stage {
        READING,
        WAITING,
        READING_AGAIN,
        COMPLETED
    }

    private final FetchRequestData request;
    private final KafkaCall call;
    private final boolean isFull;
    private final FetchResponseData response;
    private final int minBytes;
    private final int maxBytes;
    private final LinkedHashSet<CachedPartition> touched = new LinkedHashSet<>();
    private final @Nullable ReadReplicaRedirectTracker redirects;
    private final FetchMemory.Lease memory;

    /// The size of the batches that are held for the response.
    private long heldBytes;

    private long sentBytes;
    private boolean mustRespond;
    private Stage stage = Stage.READING;
    private @Nullable Future<?> timer;

    /// Must be called on the connection's event loop.
    ///
    /// @param isFull whether the answer lists partitions without news too
    /// @param sessionId told to the client; 0: none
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

    /// The connection's earlier redirects, or `null` if the client did not send a rack.
    @Nullable ReadReplicaRedirectTracker redirects() {
        return redirects;
    }

    FetchRequestData request() {
        return request;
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

    /// Ends the wait; withdrawn with the stage.
    void setTimer(Future<?> future) {
        timer = future;
    }

    /// A partition that this fetch has to do with.
    void touch(CachedPartition partition) {
        if (touched.add(partition)) {
            partition.startResponse(request.isolationLevel());
        }
    }

    Collection<CachedPartition> touched() {
        return touched;
    }

    /// Something is to be said that no client should wait for.
    void requireResponse() {
        mustRespond = true;
    }

    int minBytes() {
        return minBytes;
    }

    /// Bytes that may still be read for it.
    int remainingBytes() {
        return isMemoryFull() ? 0 : (int) Math.max(0, maxBytes - heldBytes);
    }

    /// Many small slices can take much more memory than their batches have bytes.
    private boolean isMemoryFull() {
        return memory.heldBytes() >= call.fetchMemory().maxResponseBytes();
    }

    /// Gives a slice to its partition for the response, if there is memory for it.
    ///
    /// @return `false` if the caller still owns the slice
    boolean tryHold(CachedPartition partition, LogSlice slice) {
        if (!memory.tryAdd(slice.memoryBytes())) {
            return false;
        }
        heldBytes += slice.sizeBytes();
        partition.hold(slice);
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

    /// Waits until the next [#tryHold] will succeed.
    void awaitMemory(long bytes, Runnable onReserved) {
        memory.await(bytes, onReserved);
    }

    /// Whether it is to be answered now. A partition that has all that it may give is a reason too:
    /// no waiting would bring more.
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

    /// Size of the records in the answer, once it is sent.
    long sentBytes() {
        return sentBytes;
    }

    /// Answers with what there is.
    void respond() {
        var sent = new ArrayList<LogSlice>();
        FetchableTopicResponse topic = null;
        for (var partition : touched) {
            var slice = partition.release();
            if (slice != null) {
                sent.add(slice);
                sentBytes += attachRecords(partition, slice);
            }
            // In this order: what is told is noted.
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
}

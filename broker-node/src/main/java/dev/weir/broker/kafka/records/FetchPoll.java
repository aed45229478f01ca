// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.Call;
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
final class FetchPoll {

    /// Most bytes of one answer, whatever the client would take: they are in memory until it has
    /// read them.
    private static final int ANSWER_BYTES_MAX = 16 << 20;

    /// How far it is.
    enum Stage {
        READING,
        WAITING,
        READING_AGAIN,
        ANSWERED
    }

    private final FetchRequestData request;
    private final Call call;
    private final boolean isFull;
    private final FetchResponseData response;
    private final int bytesMin;
    private final int bytesMax;
    private final LinkedHashSet<Reading> touched = new LinkedHashSet<>();
    private final @Nullable ReplicaRedirects redirects;
    private final FetchMemory.Lease memory;

    /// The size of the batches that are held for the response.
    private long heldBytes;

    private long sentBytes;
    private boolean isTold;
    private Stage stage = Stage.READING;
    private @Nullable Future<?> timer;

    /// Must be called on the connection's event loop.
    ///
    /// @param isFull whether the answer lists partitions without news too
    /// @param sessionId told to the client; 0: none
    FetchPoll(FetchRequestData request, Call call, boolean isFull, int sessionId) {
        this.request = request;
        this.call = call;
        this.isFull = isFull;
        this.response = new FetchResponseData().setSessionId(sessionId);
        this.memory = call.leaseFetchMemory();
        this.bytesMax =
                Math.clamp(
                        Math.min(request.maxBytes(), call.fetchMemory().responseBytesMax()),
                        1,
                        ANSWER_BYTES_MAX);
        this.bytesMin = Math.min(bytesMax, request.minBytes());
        this.redirects =
                request.rackId().isEmpty()
                        ? null
                        : call.ofConnection(ReplicaRedirects.class, ReplicaRedirects::new);
    }

    /// The connection's earlier redirects, or `null` if the client did not send a rack.
    @Nullable ReplicaRedirects redirects() {
        return redirects;
    }

    FetchRequestData request() {
        return request;
    }

    Call call() {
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

    void enter(Stage next) {
        stage = next;
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    /// Ends the wait; withdrawn with the stage.
    void timer(Future<?> end) {
        timer = end;
    }

    /// A partition that this fetch has to do with.
    void touch(Reading reading) {
        if (touched.add(reading)) {
            reading.begin(request.isolationLevel());
        }
    }

    Collection<Reading> touched() {
        return touched;
    }

    /// Something is to be said that no client should wait for.
    void tell() {
        isTold = true;
    }

    int bytesMin() {
        return bytesMin;
    }

    /// Bytes that may still be read for it.
    int leftBytes() {
        return isMemoryFull() ? 0 : (int) Math.max(0, bytesMax - heldBytes);
    }

    /// Many small slices can take much more memory than their batches have bytes.
    private boolean isMemoryFull() {
        return memory.heldBytes() >= call.fetchMemory().responseBytesMax();
    }

    /// Gives a slice to its partition for the response, if there is memory for it.
    ///
    /// @return `false` if the caller still owns the slice
    boolean tryHold(Reading reading, LogSlice slice) {
        if (!memory.tryAdd(slice.memoryBytes())) {
            return false;
        }
        heldBytes += slice.sizeBytes();
        reading.take(slice);
        return true;
    }

    boolean holdsRecords() {
        return heldBytes > 0;
    }

    /// Releases the held slices. Their partitions remember the size and read them again later.
    void releaseRecords() {
        for (var reading : touched) {
            var slice = reading.release();
            if (slice != null) {
                reading.see(slice);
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
    boolean isEnough() {
        long bytes = 0;
        for (var reading : touched) {
            bytes += reading.bytes();
            if (reading.bytes() > 0 && reading.isFull()) {
                return true;
            }
        }
        return isTold || bytes >= bytesMin || isMemoryFull();
    }

    /// Size of the records in the answer, once it is sent.
    long sentBytes() {
        return sentBytes;
    }

    /// Answers with what there is.
    void answer() {
        var sent = new ArrayList<LogSlice>();
        FetchableTopicResponse topic = null;
        for (var reading : touched) {
            var slice = reading.release();
            if (slice != null) {
                sent.add(slice);
                sentBytes += give(reading, slice);
            }
            // In this order: what is told is noted.
            if (reading.tells() || isFull) {
                var name = reading.name();
                if (topic == null
                        || !topic.topic().equals(name.topic())
                        || !topic.topicId().equals(name.topicId())) {
                    topic =
                            new FetchableTopicResponse()
                                    .setTopic(name.topic())
                                    .setTopicId(name.topicId());
                    response.responses().add(topic);
                }
                topic.partitions().add(reading.place());
            }
        }
        call.answer(
                response,
                () -> {
                    sent.forEach(LogSlice::release);
                    memory.close();
                });
    }

    private int give(Reading reading, LogSlice slice) {
        if (slice.sizeBytes() == 0) {
            return 0;
        }
        reading.place().setRecords(MemoryRecords.readableRecords(slice.buffer()));
        return slice.sizeBytes();
    }
}

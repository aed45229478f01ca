// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ShareDelivery;
import dev.weir.api.v1.StoredRecord;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Delivery;
import dev.weir.client.ErrorReasons;
import dev.weir.client.TopicPartition;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/// Implements [Delivery] by passing its first acknowledgement to the worker's [HeldDeliveries].
/// Thread-safe.
final class DefaultDelivery implements Delivery {

    private static final Duration MAX_DELAY = Duration.ofHours(12);
    private static final int MAX_REASON_LENGTH = 256;

    /// Adds an acknowledgement to a request, under the delivery's id on the request's stream.
    private interface Decision {
        void addTo(ReceiveRequest.Builder request, long id);
    }

    private static final Decision ACCEPT = ReceiveRequest.Builder::addAccept;
    private static final Decision RELEASE =
            (request, id) -> request.addReleaseBuilder().setDeliveryId(id);

    /// Identifies the delivery when another stream resumes it.
    final ByteString lock;

    private final HeldDeliveries held;
    private final ConsumerRecord record;
    private final int deliveryCount;
    private final boolean isFilterUndecided;
    private final AtomicReference<@Nullable Decision> decision = new AtomicReference<>();
    private final CompletableFuture<Void> result = new CompletableFuture<>();
    private volatile boolean hasLostLock;

    /// Whether a stream has ended before it answered the acknowledgement.
    private volatile boolean mayBeApplied;

    DefaultDelivery(HeldDeliveries held, ShareDelivery message) {
        var partition = new TopicPartition(message.getTopic(), message.getPartition());
        this.held = held;
        this.lock = message.getLock();
        this.record = ConsumerRecord.of(partition, -1, decode(message.getRecord()));
        this.deliveryCount = message.getDeliveryCount();
        this.isFilterUndecided = message.getFilterUndecided();
    }

    private static Record decode(StoredRecord stored) {
        var headers = new ArrayList<RecordHeader>(stored.getHeadersCount());
        for (var header : stored.getHeadersList()) {
            headers.add(
                    new RecordHeader(header.getKey(), bytes(header.hasValue(), header.getValue())));
        }
        return new Record(
                stored.getOffset(),
                stored.getTimestampMs(),
                bytes(stored.hasKey(), stored.getKey()),
                bytes(stored.hasValue(), stored.getValue()),
                headers);
    }

    private static @Nullable ByteBuffer bytes(boolean isSet, ByteString bytes) {
        return isSet ? bytes.asReadOnlyByteBuffer() : null;
    }

    @Override
    public ConsumerRecord record() {
        return record;
    }

    @Override
    public int deliveryCount() {
        return deliveryCount;
    }

    @Override
    public boolean isFilterUndecided() {
        return isFilterUndecided;
    }

    @Override
    public CompletableFuture<Void> accept() {
        return acknowledge(ACCEPT);
    }

    @Override
    public CompletableFuture<Void> release() {
        return acknowledge(RELEASE);
    }

    @Override
    public CompletableFuture<Void> release(Duration delay) {
        if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "delay must be between 0 and 12 hours, but is " + delay);
        }
        int delayMs = (int) delay.toMillis();
        return acknowledge(
                (request, id) -> request.addReleaseBuilder().setDeliveryId(id).setDelayMs(delayMs));
    }

    @Override
    public CompletableFuture<Void> reject(String reason) {
        var truncated = reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH));
        return acknowledge(
                (request, id) -> request.addRejectBuilder().setDeliveryId(id).setReason(truncated));
    }

    /// Accepts or releases the delivery, unless the handler has acknowledged it.
    void onHandled(boolean isSuccess) {
        if (decision.compareAndSet(null, isSuccess ? ACCEPT : RELEASE)) {
            held.onAcknowledged(this);
        }
    }

    private CompletableFuture<Void> acknowledge(Decision next) {
        if (!decision.compareAndSet(null, next)) {
            throw new IllegalStateException(this + " is already acknowledged");
        }
        held.onAcknowledged(this);
        return result;
    }

    /// Adds the acknowledgement, which must have been made, to a request.
    void addAcknowledgementTo(ReceiveRequest.Builder request, long id) {
        Objects.requireNonNull(decision.get()).addTo(request, id);
    }

    /// Returns whether the lock ended while the worker was disconnected.
    boolean hasLostLock() {
        return hasLostLock;
    }

    void onLockLost() {
        hasLostLock = true;
    }

    /// Has the acknowledgement sent again, because its stream has ended without an answer.
    void onUnanswered() {
        mayBeApplied = true;
        held.onAcknowledged(this);
    }

    void confirm() {
        result.complete(null);
    }

    /// Fails the acknowledgement. If it was repeated, the first attempt may be why.
    void fail(ClientException.Rejected error) {
        result.completeExceptionally(
                mayBeApplied || error.reason().equals(ErrorReasons.CHANGE_OUTCOME_UNKNOWN)
                        ? new ClientException.OutcomeUnknown(
                                "the acknowledgement may or may not have been applied: "
                                        + error.getMessage(),
                                error)
                        : error);
    }

    /// Fails an acknowledgement that no stream can send any more.
    void failWithoutLock(String cause) {
        fail(
                new ClientException.Rejected(
                        Status.Code.FAILED_PRECONDITION,
                        ErrorReasons.INVALID_RECORD_STATE,
                        "the acknowledgement was not sent"
                                + (mayBeApplied ? " again" : "")
                                + ", because "
                                + cause,
                        Map.of(),
                        Optional.empty()));
    }

    @Override
    public String toString() {
        return "Delivery[partition=%s, offset=%d, deliveryCount=%d]"
                .formatted(record.partition(), record.offset(), deliveryCount);
    }
}

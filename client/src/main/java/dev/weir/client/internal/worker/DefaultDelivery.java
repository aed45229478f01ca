// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ShareDelivery;
import dev.weir.api.v1.StoredRecord;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Delivery;
import dev.weir.client.TopicPartition;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Implements [Delivery] by passing its first acknowledgement to the stream that received it.
/// Thread-safe.
final class DefaultDelivery implements Delivery {

    private static final Duration MAX_DELAY = Duration.ofHours(12);
    private static final int MAX_REASON_LENGTH = 256;

    private final WorkerStream stream;
    private final long id;
    private final ConsumerRecord record;
    private final int deliveryCount;
    private final AtomicBoolean isAcknowledged = new AtomicBoolean();

    DefaultDelivery(WorkerStream stream, ShareDelivery message) {
        var partition = new TopicPartition(message.getTopic(), message.getPartition());
        this.stream = stream;
        this.id = message.getDeliveryId();
        this.record = ConsumerRecord.of(partition, -1, decode(message.getRecord()));
        this.deliveryCount = message.getDeliveryCount();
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
    public CompletableFuture<Void> accept() {
        return acknowledge(this::addAccept);
    }

    @Override
    public CompletableFuture<Void> release() {
        return acknowledge(this::addRelease);
    }

    @Override
    public CompletableFuture<Void> release(Duration delay) {
        if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "delay must be between 0 and 12 hours, but is " + delay);
        }
        int delayMs = (int) delay.toMillis();
        return acknowledge(
                request -> request.addReleaseBuilder().setDeliveryId(id).setDelayMs(delayMs));
    }

    @Override
    public CompletableFuture<Void> reject(String reason) {
        var truncated = reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH));
        return acknowledge(
                request -> request.addRejectBuilder().setDeliveryId(id).setReason(truncated));
    }

    /// Accepts or releases the delivery, unless the handler has acknowledged it.
    void onHandled(boolean isSuccess) {
        if (!isAcknowledged.getAndSet(true)) {
            var unused = stream.acknowledge(id, isSuccess ? this::addAccept : this::addRelease);
        }
    }

    private void addAccept(ReceiveRequest.Builder request) {
        request.addAccept(id);
    }

    private void addRelease(ReceiveRequest.Builder request) {
        request.addReleaseBuilder().setDeliveryId(id);
    }

    private CompletableFuture<Void> acknowledge(Consumer<ReceiveRequest.Builder> addTo) {
        if (isAcknowledged.getAndSet(true)) {
            throw new IllegalStateException(this + " is already acknowledged");
        }
        return stream.acknowledge(id, addTo);
    }

    @Override
    public String toString() {
        return "Delivery[partition=%s, offset=%d, deliveryCount=%d]"
                .formatted(record.partition(), record.offset(), deliveryCount);
    }
}

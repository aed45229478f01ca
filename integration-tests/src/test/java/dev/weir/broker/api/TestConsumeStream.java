// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.DeliveryResult;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.Output;
import dev.weir.broker.foundation.net.ApiErrorMapper;

import io.grpc.Channel;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// The client side of a `Consume` stream in a test. It queues deliveries and acknowledges one only
/// when the test calls [#processed].
final class TestConsumeStream implements StreamObserver<ConsumeResponse> {

    final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final StreamObserver<ConsumeRequest> requests;

    TestConsumeStream(Channel channel, ConsumeStart start) {
        requests = GroupServiceGrpc.newStub(channel).consume(this);
        requests.onNext(ConsumeRequest.newBuilder().setStart(start).build());
    }

    @Override
    public void onNext(ConsumeResponse delivery) {
        boolean isKeepalive = delivery.equals(ConsumeResponse.getDefaultInstance());
        if (!isKeepalive) {
            received.add(delivery);
        }
    }

    @Override
    public void onError(Throwable failure) {
        var status = StatusProto.fromThrowable(failure);
        received.add(status == null ? failure : ApiErrorMapper.toError(status).reason());
    }

    @Override
    public void onCompleted() {
        received.add("completed");
    }

    Object next() throws InterruptedException {
        var next = received.poll(20, TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        return next;
    }

    void processed(ConsumeResponse delivery) {
        requests.onNext(ConsumeRequest.newBuilder().setProcessed(delivery.getDeliveryId()).build());
    }

    void result(long deliveryId, Output... outputs) {
        var result =
                DeliveryResult.newBuilder()
                        .setDeliveryId(deliveryId)
                        .addAllOutputs(List.of(outputs));
        requests.onNext(ConsumeRequest.newBuilder().setResult(result).build());
    }

    void heartbeat() {
        requests.onNext(ConsumeRequest.newBuilder().setHeartbeat(true).build());
    }

    void cancel() {
        requests.onError(new IllegalStateException("cancelled by the test"));
    }

    /// Receives and acknowledges deliveries until at least `count` distinct values have arrived.
    Set<String> values(int count) throws InterruptedException {
        var values = new HashSet<String>();
        while (values.size() < count) {
            var delivery = (ConsumeResponse) next();
            delivery.getRecordsList().forEach(r -> values.add(r.getValue().toStringUtf8()));
            processed(delivery);
        }
        return values;
    }

    void end() throws InterruptedException {
        assertThat(halfClose()).isEqualTo("completed");
    }

    /// Half-closes the stream, and returns the result of [#awaitEnd].
    Object halfClose() throws InterruptedException {
        requests.onCompleted();
        return awaitEnd();
    }

    /// Skips all deliveries, and returns `completed` or the reason of the stream's error.
    Object awaitEnd() throws InterruptedException {
        var last = next();
        while (last instanceof ConsumeResponse) {
            last = next();
        }
        return last;
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ConsumeResponse;
import dev.weir.broker.foundation.security.TestCallers;

import io.grpc.stub.ServerCallStreamObserver;

import org.junit.jupiter.api.Test;

/// Tests how the adapter of a `Consume` call reports a cancellation.
class GrpcConsumeStreamTest {

    @Test
    void isCancelledAfterInterceptorHasRejectedTheCall() {
        var call = new OpenCall();
        var stream = new GrpcConsumeStream(call, TestCallers.ANONYMOUS, null);
        assertThat(stream.isCancelled()).isFalse();

        call.onCancel.run();

        assertThat(stream.isCancelled()).isTrue();
    }

    /// A call that its client has not cancelled.
    private static final class OpenCall extends ServerCallStreamObserver<ConsumeResponse> {
        Runnable onCancel = () -> {};

        @Override
        public void setOnCancelHandler(Runnable handler) {
            onCancel = handler;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void setOnCloseHandler(Runnable handler) {}

        @Override
        public void setOnReadyHandler(Runnable handler) {}

        @Override
        public void setCompression(String compression) {}

        @Override
        public void setMessageCompression(boolean enable) {}

        @Override
        public void disableAutoRequest() {}

        @Override
        public void disableAutoInboundFlowControl() {}

        @Override
        public void request(int count) {}

        @Override
        public void onNext(ConsumeResponse response) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }
}

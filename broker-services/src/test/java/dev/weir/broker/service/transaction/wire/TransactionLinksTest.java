// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.internal.v1.SendMessagesResponse;
import dev.weir.api.internal.v1.TransactionEnvelopes;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.time.Clock;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests how the streams between nodes queue transaction messages and reconnect.
class TransactionLinksTest {

    private static final TransactionMessage MESSAGE =
            new TransactionMessage.Acknowledgement(
                    new TopicIdPartition(new UUID(1, 2), 0),
                    1,
                    1,
                    ParticipantRegistration.NONE,
                    false,
                    false);

    private final List<FakeCall> calls = new ArrayList<>();
    private long nowMs;
    private final TransactionLinks links =
            new TransactionLinks(
                    1,
                    new PeerClient(_ -> Optional.of(new FakeChannel())),
                    Clock.of(() -> nowMs * 1_000_000, () -> 0));

    @Test
    void messagesWaitForTheStreamUpToALimit() {
        for (int i = 0; i < 50; i++) {
            links.send(2, Collections.nCopies(1_000, MESSAGE));
        }
        var call = calls.getFirst();
        assertThat(call.sent).isEmpty();

        call.becomeReady();
        links.send(2, List.of(MESSAGE, MESSAGE));

        int sizeBytes = TransactionMessageCodec.encode(MESSAGE).getSerializedSize();
        assertThat(calls).hasSize(1);
        assertThat(call.sent)
                .extracting(TransactionEnvelopes::getEnvelopesCount)
                .containsExactly(Math.ceilDiv(TransactionLinks.MAX_QUEUED_BYTES, sizeBytes), 2);
    }

    @Test
    void brokenStreamIsReplacedAfterAPause() {
        links.send(2, List.of(MESSAGE));
        calls.getFirst().listener.onClose(Status.UNAVAILABLE, new Metadata());

        links.send(2, List.of(MESSAGE));
        assertThat(calls).hasSize(1);

        nowMs += TransactionLinks.RECONNECT_INTERVAL_MS;
        links.send(2, List.of(MESSAGE));
        calls.get(1).becomeReady();
        assertThat(calls.get(1).sent)
                .extracting(TransactionEnvelopes::getEnvelopesCount)
                .containsExactly(1);
    }

    private final class FakeChannel extends Channel {

        @Override
        @SuppressWarnings("unchecked") // The links call only one method.
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            calls.add(new FakeCall());
            return (ClientCall<Q, R>) calls.getLast();
        }

        @Override
        public String authority() {
            return "peer";
        }
    }

    /// A call whose readiness the test controls.
    private static final class FakeCall
            extends ClientCall<TransactionEnvelopes, SendMessagesResponse> {

        final List<TransactionEnvelopes> sent = new ArrayList<>();
        Listener<SendMessagesResponse> listener = new Listener<>() {};
        private boolean isReady;

        void becomeReady() {
            isReady = true;
            listener.onReady();
        }

        @Override
        public void start(Listener<SendMessagesResponse> responses, Metadata headers) {
            listener = responses;
        }

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public void sendMessage(TransactionEnvelopes message) {
            sent.add(message);
        }

        @Override
        public void request(int count) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {}

        @Override
        public void halfClose() {}
    }
}

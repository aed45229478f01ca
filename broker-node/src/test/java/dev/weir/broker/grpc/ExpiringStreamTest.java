// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.Mechanism;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.embedded.EmbeddedChannel;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/// Tests that when a client's credentials expire, its gRPC stream stops reading requests, sends the
/// outstanding responses, and only then closes.
class ExpiringStreamTest {

    private final List<String> events = new ArrayList<>();

    @Test
    void registeredStreamReadsNoMoreAndSendsItsResponsesBeforeItEnds() {
        var login = new Login(new Principal.User("alice"), Mechanism.BASIC, Login.NEVER, null);
        var stream = new ExpiringStream<>(new RecordingCall(), login);
        var _ =
                stream.start(
                        AuthenticationService.NONE,
                        Context.ROOT,
                        new Metadata(),
                        (_, _) -> {
                            ExpiringStream.register(() -> events.add("stop"));
                            return new ServerCall.Listener<>() {};
                        });

        stream.expire();
        stream.request(1);
        stream.sendMessage("acknowledgement");
        stream.close(Status.UNAVAILABLE, new Metadata());

        assertThat(events).containsExactly("stop", "acknowledgement", "UNAUTHENTICATED");
    }

    private final class RecordingCall extends ServerCall<String, String> {

        @Override
        public Attributes getAttributes() {
            return Attributes.newBuilder()
                    .set(ProtocolDetector.CHANNEL, new EmbeddedChannel())
                    .build();
        }

        @Override
        public void request(int messages) {
            events.add("request");
        }

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(String message) {
            events.add(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            events.add(status.getCode().name());
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<String, String> getMethodDescriptor() {
            throw new UnsupportedOperationException();
        }
    }
}

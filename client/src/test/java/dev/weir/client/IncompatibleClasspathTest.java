// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;

/// Tests that the client fails fast with a clear error when every call fails because a class is
/// missing from the classpath.
@Timeout(20)
class IncompatibleClasspathTest {

    private static final Duration LONG = Duration.ofMinutes(5);

    private final WeirClient client =
            WeirClient.withChannelFactory(
                    ConnectionConfig.of("127.0.0.1:1").withRequestTimeout(LONG),
                    _ ->
                            InProcessChannelBuilder.forName("nobody")
                                    .intercept(new LinkageErrorInterceptor())
                                    .build());

    @Test
    void everyCallFailsFastAndNamesMissingClass() {
        try (client;
                var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT);
                var consumer = client.consumer(ConsumerConfig.of("g", "t"))) {
            reader.assign(new TopicPartition("t", 0), StartPosition.EARLIEST);

            assertFailsFast(() -> client.admin().listTopics(false));
            assertFailsFast(() -> producer.send(ProducerRecord.ofUtf8("t", "v")));
            assertFailsFast(() -> reader.poll(LONG));
            assertFailsFast(() -> consumer.poll(LONG));
        }
    }

    private static void assertFailsFast(ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOf(ClientException.IncompatibleClasspath.class)
                .hasMessageContaining("io/netty/Missing");
    }

    private static final class LinkageErrorInterceptor implements ClientInterceptor {

        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(
                MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    var cause = new NoClassDefFoundError("io/netty/Missing");
                    var status = Status.UNKNOWN.withCause(new IllegalStateException(cause));
                    listener.onClose(status, new Metadata());
                }

                @Override
                public void request(int count) {}

                @Override
                public void cancel(String message, Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }
    }
}

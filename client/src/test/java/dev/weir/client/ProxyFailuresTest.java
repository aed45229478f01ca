// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests [RetryPolicy] with the statuses that gRPC's transport derives from a proxy's frames.
@Timeout(30)
class ProxyFailuresTest {
    private final FaultyHttp2Server proxy = new FaultyHttp2Server();
    private final ConnectionConfig config =
            ConnectionConfig.of(proxy.address()).withRequestTimeout(Duration.ofMinutes(1));
    private final WeirClient client = WeirClient.connect(config);
    private final Admin admin = client.admin();

    @AfterEach
    void close() {
        client.close();
        proxy.close();
    }

    /// An ingress responds with HTTP 502, 503 or 504 while a pod restarts (kubernetes/ingress-nginx
    /// 6273). Reported in traefik/traefik 4433.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "reset NO_ERROR",
                "reset CANCEL",
                "reset INTERNAL_ERROR",
                "reset REFUSED_STREAM",
                "reset ENHANCE_YOUR_CALM",
                "goaway NO_ERROR",
                "goaway PROTOCOL_ERROR",
                "http 200",
                "http 400",
                "http 404",
                "http 413",
                "http 502",
                "no-trailers",
                "no-message",
                "truncated"
            })
    void repeatsOnlyReadsAndIdempotentCalls(String fault) {
        proxy.faults.addAll(List.of(fault, "ok", fault, "ok", fault));

        admin.createTopic(NewTopic.of("dry-run", 1), true);
        admin.listTopics();
        assertThatThrownBy(() -> admin.deleteTopic("t"))
                .isInstanceOf(ClientException.OutcomeUnknown.class)
                .hasMessageContaining("may or may not have been applied")
                .hasMessageNotContaining("<html>");

        assertThat(proxy.calls).hasValue(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http 401", "http 403", "http 404"})
    void doesNotRepeatADeniedCallOrTheFirstCallToAWrongRoute(String fault) {
        proxy.faults.add(fault);

        assertThatThrownBy(admin::listTopics)
                .isInstanceOf(ClientException.Rejected.class)
                .hasMessageContaining("HTTP status code")
                .hasMessageNotContaining("<html>");
        assertThat(proxy.calls).hasValue(1);
    }

    @Test
    void rejectedRetryReportsThatFirstAttemptMayHaveSucceeded() {
        proxy.faults.addAll(List.of("http 502", "http 403"));

        assertThatThrownBy(() -> admin.finalizeUpgrade(1, false))
                .isInstanceOf(ClientException.Rejected.class)
                .hasMessageContainingAll("403", "may have succeeded")
                .hasCauseInstanceOf(ClientException.Unreachable.class);
    }

    @Test
    void repeatsChangeWhoseConnectionWasRefused() {
        var closedPort =
                ManagedChannelBuilder.forTarget("dns:///127.0.0.1:1").usePlaintext().build();
        var attempts = new AtomicInteger();
        var refuser =
                new ClientInterceptor() {
                    @Override
                    public <Q, R> ClientCall<Q, R> interceptCall(
                            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                        boolean isRefused =
                                method.getFullMethodName().endsWith("/DeleteTopic")
                                        && attempts.incrementAndGet() == 1;
                        return (isRefused ? closedPort : next).newCall(method, options);
                    }
                };
        try (var refused = connectWith(refuser)) {
            refused.admin().deleteTopic("t");
        } finally {
            closedPort.shutdownNow();
        }

        assertThat(attempts).hasValue(2);
        assertThat(proxy.calls).hasValue(1);
    }

    @Test
    void doesNotRepeatACallThatTheCallerHasCancelled() {
        try (var context = Context.current().withCancellation()) {
            context.cancel(null);

            assertThatThrownBy(() -> context.call(admin::listTopics))
                    .hasMessageContaining("CANCELLED");
        }
    }

    @Test
    void allAttemptsShareOneDeadline() {
        var deadlines = new CopyOnWriteArrayList<Deadline>();
        var recorder =
                new ClientInterceptor() {
                    @Override
                    public <Q, R> ClientCall<Q, R> interceptCall(
                            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                        if (method.getFullMethodName().endsWith("/ListTopics")) {
                            deadlines.add(options.getDeadline());
                        }
                        return next.newCall(method, options);
                    }
                };
        proxy.faults.add("http 504");
        try (var recorded = connectWith(recorder)) {
            recorded.admin().listTopics();
        }

        assertThat(deadlines).hasSize(2).doesNotContainNull().containsOnly(deadlines.getFirst());
    }

    private WeirClient connectWith(ClientInterceptor interceptor) {
        return WeirClient.withChannelFactory(
                config,
                address ->
                        ManagedChannelBuilder.forTarget("dns:///" + address)
                                .usePlaintext()
                                .intercept(interceptor)
                                .build());
    }
}

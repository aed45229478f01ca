// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.ClusterIdHeader;
import dev.weir.client.net.TransferProgress;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/// A gRPC channel to one node that attaches the expected cluster ID to every call and verifies the
/// cluster ID in every response.
///
/// A node of another cluster rejects such calls without processing them, even if the address was
/// taken over only a moment ago. The call then fails with `UNAVAILABLE`, so that the caller retries
/// on another node. The same applies to a failed TLS handshake, unless no other node is left. A
/// stream also fails that way if its node stops responding ([StreamKeepaliveMonitor]).
///
/// Thread-safe.
public final class NodeChannel extends ManagedChannel {

    private final String address;
    private final ManagedChannel channel;
    private final ClusterIdVerifier verifier;
    private final BiConsumer<String, String> onClusterMismatch;
    private final ChannelSecurity security;
    private final Predicate<String> isLastCandidate;
    private final ActivityInterceptor connection = new ActivityInterceptor();
    private final StreamKeepaliveMonitor keepalives;
    private final Channel monitored;

    /// @param onClusterMismatch called with the address and a description of the mismatch
    /// @param isLastCandidate tests whether all nodes other than the given one are unreachable
    NodeChannel(
            String address,
            ManagedChannel channel,
            ConnectionConfig config,
            ClusterIdVerifier verifier,
            BiConsumer<String, String> onClusterMismatch,
            Predicate<String> isLastCandidate) {
        this.address = address;
        this.channel = channel;
        this.verifier = verifier;
        this.onClusterMismatch = onClusterMismatch;
        this.isLastCandidate = isLastCandidate;
        security = new ChannelSecurity(address, channel, config);
        keepalives =
                new StreamKeepaliveMonitor(address, () -> connection.activity().receivedBytes());
        monitored = ClientInterceptors.intercept(channel, keepalives, connection);
    }

    /// Returns whether any byte has arrived after `sinceNs`, a value of [System#nanoTime].
    boolean hasReceivedSince(long sinceNs) {
        return connection.activity().hasReceivedSince(sinceNs);
    }

    /// Returns a tracker of the message data that arrives from now on.
    TransferProgress trackProgress() {
        var progress = new TransferProgress(connection::activity);
        var unused = progress.hasAdvanced();
        return progress;
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
        return new SimpleForwardingClientCall<>(
                monitored.newCall(method, security.prepare(options))) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                var id = verifier.clusterId();
                if (id != null) {
                    headers.put(ClusterIdHeader.KEY, id);
                }
                super.start(new VerifyingListener<>(this, listener), headers);
            }
        };
    }

    /// Checks the cluster ID in the headers and trailers of one call.
    private final class VerifyingListener<A> extends SimpleForwardingClientCallListener<A> {

        private final ClientCall<?, A> call;
        private boolean hasClusterId;

        VerifyingListener(ClientCall<?, A> call, ClientCall.Listener<A> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onHeaders(Metadata headers) {
            hasClusterId = verifier.onResponseMetadata(address, headers);
            super.onHeaders(headers);
        }

        @Override
        public void onMessage(A response) {
            keepalives.onResponse();
            super.onMessage(response);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            boolean hasClusterIdInTrailers = verifier.onResponseMetadata(address, trailers);
            if (status.isOk() || status.getCause() instanceof ClientException) {
                super.onClose(status, trailers);
                return;
            }
            var handshakeFailure = security.handshakeFailure(status);
            if (handshakeFailure != null) {
                super.onClose(toStatus(handshakeFailure), new Metadata());
                return;
            }
            if (status.getCode() == Status.Code.UNAUTHENTICATED) {
                security.onUnauthenticated(call.getAttributes());
            }
            if (!hasClusterId && !hasClusterIdInTrailers) {
                verifier.onCallFailed(address, status);
            }
            var mismatch = verifier.mismatchReason(address, hasClusterId, status, trailers);
            if (mismatch == null) {
                super.onClose(status, trailers);
                return;
            }
            if (verifier.clusterId() == null) {
                // No cluster ID is known yet, so this is a configured bootstrap address. Retrying
                // would hide the misconfiguration.
                super.onClose(status.withDescription(mismatch), trailers);
                return;
            }
            onClusterMismatch.accept(address, mismatch);
            super.onClose(
                    Status.UNAVAILABLE.withDescription(mismatch).withCause(status.getCause()),
                    new Metadata());
        }
    }

    private Status toStatus(ClientException.HandshakeFailed failure) {
        var status = Status.UNAVAILABLE.withDescription(failure.getMessage());
        if (isLastCandidate.test(address)) {
            security.resetConnection();
            return status.withCause(failure);
        }
        verifier.warnOfFailedHandshake(address, status);
        return status;
    }

    @Override
    public String authority() {
        return channel.authority();
    }

    @Override
    public ConnectivityState getState(boolean requestConnection) {
        return channel.getState(requestConnection);
    }

    @Override
    public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {
        channel.notifyWhenStateChanged(source, callback);
    }

    @Override
    public void resetConnectBackoff() {
        channel.resetConnectBackoff();
    }

    @Override
    public void enterIdle() {
        channel.enterIdle();
    }

    @Override
    public ManagedChannel shutdown() {
        channel.shutdown();
        return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
        channel.shutdownNow();
        return this;
    }

    @Override
    public boolean isShutdown() {
        return channel.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return channel.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return channel.awaitTermination(timeout, unit);
    }
}

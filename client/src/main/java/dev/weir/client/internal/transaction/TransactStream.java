// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.transaction;

import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.RetryPolicy;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;

import io.grpc.Context;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A blocking client for one `Transact` gRPC stream, over which an application runs transactions on
/// a node. If a request fails, the stream ends, and any transaction that is open on it is aborted.
///
/// Thread-safe, but only one [#call] may be in progress.
final class TransactStream implements ClientResponseObserver<TransactRequest, TransactResponse> {

    /// The time without a response after which the node is checked for a dead connection.
    private static final long PROBE_AFTER_NS = TimeUnit.MILLISECONDS.toNanos(300);

    private final NodeConnections nodes;
    private final String node;
    private @Nullable ClientCallStreamObserver<TransactRequest> requests;
    private CompletableFuture<TransactResponse> response = new CompletableFuture<>();
    private @Nullable ClientException failure;

    private TransactStream(NodeConnections nodes, String node) {
        this.nodes = nodes;
        this.node = node;
    }

    /// Opens a stream to any node.
    static TransactStream open(NodeConnections nodes) {
        var stream = new TransactStream(nodes, nodes.anyAddress());
        var channel = nodes.channel(stream.node);
        channel.resetConnectBackoff();
        // The stream outlives any gRPC call of the application in which it is opened.
        Context.ROOT.run(
                () -> {
                    var unused = TransactionServiceGrpc.newStub(channel).transact(stream);
                });
        return stream;
    }

    /// Returns the error that ended the stream, or `null` if it is open.
    synchronized @Nullable ClientException failure() {
        return failure;
    }

    /// Sends a request that has no response. Does nothing if the stream has ended.
    synchronized void send(TransactRequest request) {
        if (failure == null && requests != null) {
            requests.onNext(request);
        }
    }

    /// Sends a request and waits for its response.
    ///
    /// @throws ClientException if the stream ends, the timeout expires or the thread is interrupted
    TransactResponse call(TransactRequest request, long timeoutNs) {
        var pending = new CompletableFuture<TransactResponse>();
        synchronized (this) {
            if (failure != null) {
                throw failure;
            }
            response = pending;
            send(request);
        }
        long deadlineNs = System.nanoTime() + timeoutNs;
        try {
            for (long leftNs = timeoutNs; leftNs > 0; leftNs = deadlineNs - System.nanoTime()) {
                try {
                    return pending.get(Math.min(leftNs, PROBE_AFTER_NS), TimeUnit.NANOSECONDS);
                } catch (TimeoutException ignored) {
                    nodes.probeAsync(node);
                }
            }
        } catch (ExecutionException e) {
            throw GrpcErrorMapper.toException(Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw cancel(new ClientException.Unreachable("interrupted", e));
        }
        nodes.rotateFrom(node);
        throw cancel(new ClientException.Unreachable("no response from " + node, null));
    }

    /// Ends the stream, unless it has ended, and returns `cause`.
    synchronized ClientException cancel(ClientException cause) {
        if (end(cause) && requests != null) {
            requests.cancel("cancelled by the client", null);
        }
        return cause;
    }

    @Override
    public synchronized void beforeStart(ClientCallStreamObserver<TransactRequest> requestStream) {
        requests = requestStream;
    }

    @Override
    public synchronized void onNext(TransactResponse next) {
        // Ignore response types that were added by a newer server.
        if (next.getResponseCase() != TransactResponse.ResponseCase.RESPONSE_NOT_SET) {
            response.complete(next);
        }
    }

    @Override
    public void onError(Throwable t) {
        if (failure() != null) {
            return;
        }
        var cause = GrpcErrorMapper.toException(t);
        if (cause instanceof ClientException.Unreachable) {
            nodes.markUnreachable(node);
        } else if (RetryPolicy.isRetriable(cause)) {
            // The node may be the one that cannot reach the coordinator.
            nodes.rotateFrom(node);
        }
        end(cause);
    }

    @Override
    public void onCompleted() {
        end(new ClientException.Unreachable(node + " closed the transaction stream", null));
    }

    /// Records the end of the stream, and returns whether it was open.
    private synchronized boolean end(ClientException cause) {
        if (failure != null) {
            return false;
        }
        failure = cause;
        response.completeExceptionally(cause);
        return true;
    }
}

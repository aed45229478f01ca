// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.api.internal.v1.SendMessagesResponse;
import dev.weir.api.internal.v1.TransactionCoordinatorServiceGrpc;
import dev.weir.api.internal.v1.TransactionEnvelope;
import dev.weir.api.internal.v1.TransactionEnvelopes;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.time.Clock;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Sends [TransactionMessage]s to other nodes, on one gRPC stream per node that is opened on first
/// use. Messages wait while their stream is not ready, and are dropped if it breaks or too many
/// wait.
///
/// Thread-safe; never blocks.
public final class TransactionLinks implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionLinks.class);

    /// The encoded size of the messages that may wait for one node.
    static final int MAX_QUEUED_BYTES = 1024 * 1024;

    /// The minimum interval between attempts to connect to a node.
    static final long RECONNECT_INTERVAL_MS = 50;

    private final RequestContext self;
    private final PeerClient peers;
    private final Clock clock;
    private final Map<Integer, Link> links = new ConcurrentHashMap<>();
    private volatile boolean isClosed;

    /// @param nodeId the id of this node
    public TransactionLinks(int nodeId, PeerClient peers, Clock clock) {
        this.self = RequestContext.ofNode(nodeId);
        this.peers = peers;
        this.clock = clock;
    }

    /// Sends messages to a node, together if possible.
    public void send(int nodeId, List<? extends TransactionMessage> messages) {
        var link = links.get(nodeId);
        if (!isClosed && (link == null || link.mayReplace())) {
            var created = new Link(nodeId);
            if (link == null
                    ? links.putIfAbsent(nodeId, created) == null
                    : links.replace(nodeId, link, created)) {
                created.open();
            }
            link = links.get(nodeId);
        }
        if (link != null) {
            link.send(messages);
        }
    }

    @Override
    public void close() {
        isClosed = true;
        links.values().forEach(Link::close);
    }

    /// One stream, from its opening until it ends.
    private final class Link
            implements ClientResponseObserver<TransactionEnvelopes, SendMessagesResponse> {

        private final int nodeId;
        private final long openedAtMs = clock.monotonicMs();
        private volatile boolean hasEnded;

        @GuardedBy("this")
        private final List<TransactionEnvelope> queued = new ArrayList<>();

        @GuardedBy("this")
        private int queuedBytes;

        @GuardedBy("this")
        private @Nullable ClientCallStreamObserver<TransactionEnvelopes> stream;

        Link(int nodeId) {
            this.nodeId = nodeId;
        }

        boolean mayReplace() {
            return hasEnded && clock.monotonicMs() - openedAtMs >= RECONNECT_INTERVAL_MS;
        }

        void open() {
            var channel = peers.channel(nodeId, self).orElse(null);
            if (channel == null) {
                end();
                return;
            }
            // The stream must not be used before the stub has started it.
            var started = TransactionCoordinatorServiceGrpc.newStub(channel).sendMessages(this);
            synchronized (this) {
                stream = (ClientCallStreamObserver<TransactionEnvelopes>) started;
                flush();
            }
        }

        synchronized void send(List<? extends TransactionMessage> messages) {
            for (var message : messages) {
                if (hasEnded || queuedBytes >= MAX_QUEUED_BYTES) {
                    break;
                }
                var envelope = TransactionMessageCodec.encode(message);
                queued.add(envelope);
                queuedBytes += envelope.getSerializedSize();
            }
            flush();
        }

        private synchronized void flush() {
            if (stream != null && !queued.isEmpty() && stream.isReady()) {
                var envelopes = TransactionEnvelopes.newBuilder().addAllEnvelopes(queued).build();
                queued.clear();
                queuedBytes = 0;
                stream.onNext(envelopes);
            }
        }

        private synchronized void end() {
            hasEnded = true;
            queued.clear();
        }

        synchronized void close() {
            end();
            if (stream != null) {
                stream.cancel("the node is stopping", null);
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<TransactionEnvelopes> call) {
            call.setOnReadyHandler(this::flush);
        }

        @Override
        public void onNext(SendMessagesResponse response) {
            // The response is empty, and the end of the stream follows.
        }

        @Override
        public void onError(Throwable cause) {
            LOG.debug("The stream of transaction messages to node {} ended", nodeId, cause);
            end();
        }

        @Override
        public void onCompleted() {
            end();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import dev.weir.client.net.LargeHttp2Frames;
import dev.weir.client.net.NodeAddress;
import dev.weir.client.net.UnreachableHostDetector;
import dev.weir.common.Endpoint;

import io.grpc.ConnectivityState;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntFunction;

/// Caches the gRPC channels to the internal listeners of other nodes, one per node and purpose,
/// each created on first use.
///
/// A closed port fails a call immediately. A dead host is detected in one to two seconds; see
/// [UnreachableHostDetector]. A lookup replaces a channel that is in reconnect backoff with a new
/// one, so callers must pace their own retries.
///
/// Thread-safe.
public final class NodeChannels implements AutoCloseable {

    /// The maximum size of a message between nodes: the largest batch plus its envelope.
    public static final int MAX_MESSAGE_BYTES = 33 * 1024 * 1024;

    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final int FLOW_WINDOW_BYTES = 1024 * 1024;
    private static final int MAX_HEADER_BYTES = 16 * 1024;

    private final EventLoops loops;
    private final IntFunction<Optional<Endpoint>> addresses;
    private final @Nullable PeerEncryption encryption;
    private final Map<Key, CachedChannel> channels = new HashMap<>();
    private boolean closed;

    /// The traffic on a connection. Each purpose has its own connection, to avoid head-of-line
    /// blocking.
    public enum Purpose {
        /// Calls to the controller.
        CONTROL,
        /// Heartbeats, which must continue and report the stall when a disk blocks the threads of
        /// all other connections.
        HEARTBEAT,
        /// Client requests that are forwarded to another node.
        FORWARD,

        /// Messages between transaction coordinators and participants, which readers wait for.
        TRANSACTIONS
    }

    private record Key(int nodeId, Purpose purpose) {}

    private record CachedChannel(Endpoint address, ManagedChannel channel) {}

    /// @param loops the event loops for the connections; their owner closes them after this object
    /// @param addresses returns a node's internal endpoint, or empty if the node is not in the
    ///   metadata; called for each lookup
    /// @param encryption null for plaintext
    public NodeChannels(
            EventLoops loops,
            IntFunction<Optional<Endpoint>> addresses,
            @Nullable PeerEncryption encryption) {
        this.encryption = encryption;
        this.loops = loops;
        this.addresses = addresses;
    }

    /// Returns the channel to a node's internal listener. Look it up for each call, because an
    /// address change or a failed connection replaces it. Callers must not shut it down.
    ///
    /// @return empty for an unknown node, and after [#close]
    public Optional<ManagedChannel> internal(int nodeId, Purpose purpose) {
        return addresses
                .apply(nodeId)
                .flatMap(endpoint -> channel(new Key(nodeId, purpose), endpoint));
    }

    /// Opens an uncached channel to whichever node runs at `address`. The caller must shut it down.
    public ManagedChannel open(Endpoint address) {
        return builder(OptionalInt.empty(), address).build();
    }

    /// Opens an uncached channel to a known node. The caller must shut it down.
    public ManagedChannel open(int nodeId, Endpoint address) {
        return builder(OptionalInt.of(nodeId), address).build();
    }

    /// Returns the encryption of the connections, or null if they use plaintext.
    public @Nullable PeerEncryption encryption() {
        return encryption;
    }

    /// Returns a node's current internal address, or empty if the node is unknown.
    public Optional<Endpoint> address(int nodeId) {
        return addresses.apply(nodeId);
    }

    @Override
    public void close() {
        synchronized (channels) {
            closed = true;
            channels.values().forEach(entry -> entry.channel.shutdownNow());
            channels.clear();
        }
    }

    private Optional<ManagedChannel> channel(Key key, Endpoint address) {
        synchronized (channels) {
            if (closed) {
                return Optional.empty();
            }
            var cached = channels.get(key);
            if (cached != null && cached.address.equals(address) && !hasFailed(cached.channel)) {
                return Optional.of(cached.channel);
            }
            if (cached != null) {
                // Shut down gracefully, so that in-flight calls can still finish.
                cached.channel.shutdown();
            }
            var channel =
                    builder(OptionalInt.of(key.nodeId), address)
                            .eventLoopGroup(loops(key.purpose))
                            .build();
            channels.put(key, new CachedChannel(address, channel));
            return Optional.of(channel);
        }
    }

    private EventLoopGroup loops(Purpose purpose) {
        return purpose == Purpose.HEARTBEAT ? loops.acceptor() : loops.workers();
    }

    private static boolean hasFailed(ManagedChannel channel) {
        return channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
    }

    /// Uses `directExecutor`, so callbacks run on the event loops and must not block.
    private NettyChannelBuilder builder(OptionalInt nodeId, Endpoint address) {
        var credentials =
                encryption == null
                        ? InsecureChannelCredentials.create()
                        : EncryptingNegotiator.credentials(encryption, nodeId);
        var builder =
                new NodeAddress(address.host(), address.port())
                        .channelBuilder(LargeHttp2Frames.wrap(credentials))
                        .eventLoopGroup(loops.workers())
                        .channelType(loops.channelType(), InetSocketAddress.class)
                        .directExecutor()
                        .disableRetry()
                        .flowControlWindow(FLOW_WINDOW_BYTES)
                        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                        .maxInboundMetadataSize(MAX_HEADER_BYTES)
                        .withOption(ChannelOption.ALLOCATOR, loops.buffers())
                        .withOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                LargeHttp2Frames.receiveAllocator())
                        .withOption(
                                ChannelOption.WRITE_BUFFER_WATER_MARK,
                                LargeHttp2Frames.writeWaterMark())
                        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                        .withOption(ChannelOption.TCP_NODELAY, true);
        if (EventLoops.isEpoll()) {
            UnreachableHostDetector.install(builder);
        }
        return builder;
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.net;

import dev.weir.client.net.LargeHttp2Frames;
import dev.weir.client.net.NodeAddress;
import dev.weir.metadata.common.Endpoint;

import io.grpc.ConnectivityState;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollChannelOption;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;

/// Connections to the internal listeners of other nodes, one for each node and purpose, made when
/// they are first needed.
///
/// A closed port fails a call at once. A host that is gone is noticed in one to two seconds: what
/// was sent and is not confirmed ends the connection after [#TCP_TIMEOUT_MS], and a silent
/// connection is asked every second. A lookup never gives a channel that waits to connect again: it
/// makes a new one, so callers pace their own retries.
///
/// **Threading:** any thread. [#close] refuses later lookups.
public final class NodeChannels implements AutoCloseable {

    /// Largest message between nodes: the largest batch, and what surrounds it.
    public static final int MAX_MESSAGE_BYTES = 33 * 1024 * 1024;

    /// How long a sent byte may stay unconfirmed, and how long connecting may take, in ms.
    public static final int TCP_TIMEOUT_MS = 1_000;

    private static final int FLOW_WINDOW_BYTES = 1024 * 1024;
    private static final int MAX_HEADER_BYTES = 16 * 1024;

    private final EventLoops loops;
    private final IntFunction<Optional<Endpoint>> addresses;
    private final Map<Key, CachedChannel> channels = new HashMap<>();
    private boolean closed;

    /// What a connection is for. Each has its own, so that none waits behind another's bytes.
    public enum Purpose {
        /// Calls to the controller.
        CONTROL,
        /// Heartbeats: they go on while a disk holds up the threads of all other connections, and
        /// say so.
        HEARTBEAT,
        /// Calls of clients that came to the wrong node.
        FORWARD
    }

    private record Key(int nodeId, Purpose purpose) {}

    private record CachedChannel(Endpoint address, ManagedChannel channel) {}

    /// @param loops serve the connections; closed by their owner, later
    /// @param addresses the internal endpoint of a node, asked at each lookup; empty for a node
    ///   that the image does not know
    public NodeChannels(EventLoops loops, IntFunction<Optional<Endpoint>> addresses) {
        this.loops = loops;
        this.addresses = addresses;
    }

    /// The channel to a node's internal listener. Look it up for each call: another address in the
    /// image, or a failed connection, makes another channel. Not to be shut down by callers.
    ///
    /// @return empty for an unknown node, and after [#close]
    public Optional<ManagedChannel> internal(int nodeId, Purpose purpose) {
        return addresses
                .apply(nodeId)
                .flatMap(endpoint -> channel(new Key(nodeId, purpose), endpoint));
    }

    /// A new channel to an address, for its caller alone, who shuts it down.
    public ManagedChannel open(Endpoint address) {
        return builder(address).build();
    }

    /// The address of a node now; empty for an unknown one.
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
                // Calls that a leaving peer still answers may finish.
                cached.channel.shutdown();
            }
            var channel = builder(address).eventLoopGroup(loops(key.purpose)).build();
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

    /// `directExecutor`: callbacks run on the event loops and must not block.
    private NettyChannelBuilder builder(Endpoint address) {
        var builder =
                new NodeAddress(address.host(), address.port())
                        .channelBuilder(LargeHttp2Frames.wrap(InsecureChannelCredentials.create()))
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
                        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, TCP_TIMEOUT_MS)
                        .withOption(ChannelOption.TCP_NODELAY, true);
        if (EventLoops.isEpoll()) {
            // gRPC's own keepalive is never below 10 s on this side.
            builder.withOption(EpollChannelOption.TCP_USER_TIMEOUT, TCP_TIMEOUT_MS)
                    .withOption(ChannelOption.SO_KEEPALIVE, true)
                    .withOption(EpollChannelOption.TCP_KEEPIDLE, 1)
                    .withOption(EpollChannelOption.TCP_KEEPINTVL, 1)
                    .withOption(EpollChannelOption.TCP_KEEPCNT, 1);
        }
        return builder;
    }
}

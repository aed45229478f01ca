// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.time.Clock;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Tracks a node's open client connections, and closes a user's connections when an administrator
/// blocks that user. The code for each protocol calls [#identify] to report who uses a connection.
///
/// A proxy can send the calls of several users over one connection. Such a connection stays open
/// unless its last two users are both blocked. A blocked user's streams on it end separately,
/// because their login is no longer valid.
///
/// Blocked users are listed in the cluster metadata, so the code that creates the registry must
/// subscribe it to metadata changes. Thread-safe; never blocks.
///
/// Only the client port is tracked, so the list of connections omits the console's own port. A
/// browser's connection to the client port is listed with its first user.
public final class ClientConnectionRegistry implements ImageListener {

    private static final int MAX_CLIENT_ID_LENGTH = 255;
    private static final AttributeKey<Entry> ENTRY = AttributeKey.valueOf("weir-client-connection");

    private final int nodeId;
    private final Set<Entry> entries = ConcurrentHashMap.newKeySet();
    private volatile Set<String> blockedUsers = Set.of();

    public ClientConnectionRegistry(int nodeId) {
        this.nodeId = nodeId;
    }

    /// Tracks a new connection until it is closed.
    ///
    /// @param firstLogin returns the client for which the connection counts, or null. It identifies
    ///   a connection that has logged in but sends no request. Called on any thread
    public void add(
            Channel connection, InetSocketAddress peer, Supplier<@Nullable Principal> firstLogin) {
        var entry = new Entry(connection, peer, firstLogin);
        connection.attr(ENTRY).set(entry);
        entries.add(entry);
        connection.closeFuture().addListener(_ -> entries.remove(entry));
    }

    /// Records the caller of all further requests on a connection. Does nothing if the connection
    /// is not tracked. Call it on the connection's event loop.
    public static void identify(Channel connection, RequestContext caller) {
        record(connection, caller, false);
    }

    /// Like [#identify], for a protocol in which every call has its own credentials.
    public static void identifyCall(Channel connection, RequestContext caller) {
        record(connection, caller, true);
    }

    private static void record(Channel connection, RequestContext caller, boolean mayBeShared) {
        var entry = connection.attr(ENTRY).get();
        if (entry != null) {
            entry.protocol = caller.protocol();
            entry.setCaller(caller, mayBeShared);
            // The login may have been checked just before the block arrived.
            entry.closeIfBlocked();
        }
    }

    /// Records the protocol of a connection that belongs to no single user.
    public static void identifyProtocol(Channel connection, String protocol) {
        var entry = connection.attr(ENTRY).get();
        if (entry != null) {
            entry.protocol = protocol;
        }
    }

    /// Returns the open connections, in no particular order.
    public Stream<ClientConnection> connections() {
        long nowMs = Clock.SYSTEM.monotonicMs();
        return entries.stream().map(entry -> entry.describe(nowMs));
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An image keeps the set until a block changes.
    public void onSnapshot(ClusterImage image) {
        Set<String> blocked = image.security().blockedUsers();
        if (blocked != blockedUsers) {
            blockedUsers = blocked;
            entries.forEach(Entry::closeIfBlocked);
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }

    private final class Entry {

        private final Channel channel;
        private final InetSocketAddress peer;
        private final Supplier<@Nullable Principal> firstLogin;
        private final long acceptedMs = Clock.SYSTEM.monotonicMs();
        private volatile String protocol = "";
        private volatile @Nullable RequestContext caller;

        /// The last two different users that have sent a request, the latest first.
        private volatile List<Principal> recentUsers = List.of();

        Entry(Channel channel, InetSocketAddress peer, Supplier<@Nullable Principal> firstLogin) {
            this.channel = channel;
            this.peer = peer;
            this.firstLogin = firstLogin;
        }

        void setCaller(RequestContext next, boolean mayBeShared) {
            caller = next;
            var user = next.principal();
            var previous = recentUsers;
            if (user.equals(Principal.ANONYMOUS)) {
                return;
            }
            if (previous.isEmpty() || !mayBeShared) {
                recentUsers = List.of(user);
            } else if (!user.equals(previous.getFirst())) {
                recentUsers = List.of(user, previous.getFirst());
            }
        }

        private boolean belongsToBlockedUsers() {
            var users = recentUsers;
            return users.size() > 1
                    ? users.stream().allMatch(this::isBlocked)
                    : users.stream().anyMatch(this::isBlocked) || isBlocked(firstLogin.get());
        }

        private boolean isBlocked(@Nullable Principal client) {
            return client instanceof Principal.User(var name) && blockedUsers.contains(name);
        }

        void closeIfBlocked() {
            if (!blockedUsers.isEmpty() && belongsToBlockedUsers()) {
                try {
                    // Bypasses the pipeline, whose handlers would wait for the client.
                    channel.eventLoop()
                            .execute(() -> channel.unsafe().close(channel.voidPromise()));
                } catch (RejectedExecutionException _) {
                    // The node is stopping, which closes the connection too.
                }
            }
        }

        ClientConnection describe(long nowMs) {
            var current = caller;
            var clientId = current == null ? "" : current.clientId();
            var latest = current == null ? null : current.principal();
            var first = firstLogin.get();
            var client =
                    first != null && (latest == null || latest.equals(Principal.ANONYMOUS))
                            ? first
                            : latest;
            return new ClientConnection(
                    nodeId,
                    client == null ? "" : client.name(),
                    client != null && !(client instanceof Principal.User),
                    peer.getAddress().getHostAddress(),
                    peer.getPort(),
                    protocol,
                    clientId.substring(0, Math.min(clientId.length(), MAX_CLIENT_ID_LENGTH)),
                    Math.max(0, nowMs - acceptedMs));
        }
    }
}

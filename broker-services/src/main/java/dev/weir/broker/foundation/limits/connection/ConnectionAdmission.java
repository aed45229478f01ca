// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.authn.ClientInfo;
import dev.weir.broker.foundation.security.tls.FairShareLimiter;
import dev.weir.broker.foundation.security.tls.TlsAcceptor;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.LimitUsage;
import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.util.function.IntConsumer;

/// Limits the number of connections to one listener, so that unauthenticated peers cannot use up
/// the connections that users need. It applies to every protocol, and has two separate limits:
///
/// - *Pending* connections have completed the TLS handshake but have not authenticated yet. Their
///   limit is small. When it is reached, a new connection evicts one from the IP address that has
///   the most pending connections.
/// - *Admitted* connections have a known principal, and count toward the listener's main limit. A
///   connection with a client certificate is admitted at once. Super users may open some additional
///   connections beyond this limit.
///
/// Thread-safe; never blocks.
public final class ConnectionAdmission {

    /// The largest pool of pending connections at a listener that requires a login.
    public static final int MAX_PENDING = 1_024;

    /// The number of connections above the limit that only super users can have.
    static final int SUPER_USER_RESERVE = 64;

    /// The measured heap of a connection with one gRPC call. A Kafka connection takes 2 KiB less.
    public static final int CONNECTION_BYTES = 9 << 10;

    /// The measured heap that TLS adds to a connection.
    private static final int TLS_BYTES = 6 << 10;

    private static final int MIN_PENDING = 32;

    /// A user with fewer connections is refused only at the limit, so that small limits can be
    /// reached.
    private static final int CONNECTIONS_EXEMPT_FROM_SHARE = 16;

    /// Several times the most that a pending connection can hold.
    private static final long HEAP_BYTES_PER_PENDING = 1 << 20;

    /// An exempt connection can hold as many rejected calls as an admitted one, without a charge.
    private static final int PENDING_PER_EXEMPTION = 32;

    /// Leaves one to a known proxy while two unknown ones are exempt.
    private static final int MIN_EXEMPTIONS = 4;

    private final int maxConnections;
    private final int maxPending;
    private final boolean isLoginRequired;
    private final AuthenticationService authentication;
    private final ConnectionRefusals refusals;
    private final IntConsumer openConnections;
    private final Runnable onRejected;
    private final FairShareLimiter<ConnectionSlot> pending;
    private final ProxyExemptions<ConnectionSlot> exemptions;

    @GuardedBy("this")
    private final FairShare admitted;

    /// Null if connections are limited only by their number.
    @GuardedBy("this")
    private @Nullable MemoryBudget memory;

    @GuardedBy("this")
    private int connectionBytes;

    private ConnectionAdmission(
            int maxConnections,
            boolean isLoginRequired,
            AuthenticationService authentication,
            ConnectionRefusals refusals,
            IntConsumer openConnections,
            Runnable onRejected) {
        this.maxConnections = maxConnections;
        this.isLoginRequired = isLoginRequired;
        this.authentication = authentication;
        this.refusals = refusals;
        this.openConnections = openConnections;
        this.onRejected = onRejected;
        // Without logins, a connection is pending only until its first bytes, and holds no data.
        long fitting = Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_PENDING;
        this.maxPending =
                isLoginRequired
                        ? Math.clamp(
                                Math.min(fitting, maxConnections / 4), MIN_PENDING, MAX_PENDING)
                        : Math.max(maxConnections, MAX_PENDING);
        this.pending = new FairShareLimiter<>(maxPending, Integer.MAX_VALUE);
        this.exemptions =
                new ProxyExemptions<>(
                        Math.max(MIN_EXEMPTIONS, maxPending / PENDING_PER_EXEMPTION),
                        ConnectionSlot::isDraining,
                        ConnectionSlot::evict);
        this.admitted = new FairShare(maxConnections);
    }

    /// Returns the admission of the client listener.
    public static ConnectionAdmission ofClients(
            int maxConnections,
            AuthenticationService authentication,
            ConnectionRefusals refusals,
            NodeMetrics metrics) {
        return new ConnectionAdmission(
                maxConnections,
                !authentication.allowsAnonymous(),
                authentication,
                refusals,
                metrics::connections,
                metrics::connectionRejected);
    }

    /// Returns the admission of the internal listener, whose peers are authenticated by the TLS
    /// handshake or not at all.
    public static ConnectionAdmission ofNodes(
            int maxConnections, ConnectionRefusals refusals, NodeMetrics metrics) {
        return new ConnectionAdmission(
                maxConnections,
                false,
                AuthenticationService.NONE,
                refusals,
                metrics::nodeConnections,
                () -> {});
    }

    /// Returns the admission of the console's or the metrics listener. Its handler admits each
    /// connection. Those without credentials share the limit by address.
    public static ConnectionAdmission ofHttp(
            int maxConnections, AuthenticationService authentication, ConnectionRefusals refusals) {
        return new ConnectionAdmission(
                maxConnections, true, authentication, refusals, _ -> {}, () -> {});
    }

    /// Admits the connections of users only while they fit their owners' shares of `budget`. Call
    /// it before the listener starts.
    public synchronized void chargeMemory(MemoryBudget budget, boolean hasTls) {
        memory = budget;
        connectionBytes = CONNECTION_BYTES + (hasTls ? TLS_BYTES : 0);
    }

    /// Returns the maximum number of admitted connections, without the reserve of super users.
    public int maxConnections() {
        return maxConnections;
    }

    /// Returns the maximum number of pending and admitted connections together.
    public int capacity() {
        return maxConnections + SUPER_USER_RESERVE + maxPending;
    }

    /// Returns the admitted connections, and the number at which their largest owner is refused.
    ///
    /// @param remedy how to raise the listener's maximum number
    /// @param memoryBytes the heap that connections may use, if they are [charged][#chargeMemory]
    public synchronized LimitUsage usage(String name, String remedy, long memoryBytes) {
        long used = admitted.used();
        var largest = admitted.largestOwners(1);
        long byCount =
                isLoginRequired
                        ? LimitUsage.effectiveLimit(maxConnections, used, largest)
                        : maxConnections;
        long byMemory =
                memory == null
                        ? Long.MAX_VALUE
                        : LimitUsage.effectiveLimit(memoryBytes / connectionBytes, used, largest);
        return byMemory < byCount
                ? LimitUsage.ofCount(name, used, byMemory, LimitUsage.INCREASE_HEAP)
                : LimitUsage.ofCount(name, used, byCount, remedy);
    }

    /// Returns whether a pending connection may have to send a token.
    public boolean acceptsTokens() {
        return authentication.acceptsTokens();
    }

    /// Starts counting a connection whose TLS handshake, if any, is complete. Has no effect if it
    /// is counted already. Event loop only.
    public void register(Channel connection) {
        if (connection.hasAttr(ConnectionSlot.KEY)) {
            return;
        }
        var slot = new ConnectionSlot(this, connection);
        connection.attr(ConnectionSlot.KEY).set(slot);
        openConnections.accept(1);
        var principal = certificatePrincipal(connection);
        if (principal == null) {
            slot.startDeadline(
                    isLoginRequired
                            ? ConnectionSlot.LOGIN_TIMEOUT_MS
                            : ConnectionSlot.FIRST_BYTES_TIMEOUT_MS);
        }
        if (principal == null || !slot.admit(principal)) {
            pending.addReplacing(slot.network(), slot).ifPresent(ConnectionSlot::evict);
        }
        connection
                .closeFuture()
                .addListener(
                        _ -> {
                            openConnections.accept(-1);
                            slot.onClosed();
                        });
    }

    /// Admits a connection that has sent its first bytes, if the listener requires no login. Event
    /// loop only.
    public void onFirstBytes(Channel connection) {
        register(connection);
        if (!isLoginRequired) {
            var _ = ConnectionSlot.of(connection).admit(Principal.ANONYMOUS);
        }
    }

    private @Nullable Principal certificatePrincipal(Channel connection) {
        if (!authentication.isEnabled()) {
            return null;
        }
        var client =
                ClientInfo.of(
                        "tls",
                        ClientAddress.of(connection),
                        TlsAcceptor.sessionOf(connection),
                        connection::isOpen);
        return authentication.connect(client).certificatePrincipal();
    }

    /// Counts a connection toward the limit, unless that refuses it.
    synchronized boolean tryAcquire(Principal principal, InetAddress network) {
        var owner = ownerOf(principal, network);
        if (!fitsConnectionLimit(principal, owner) || !tryCharge(owner)) {
            return false;
        }
        admitted.add(owner, 1);
        return true;
    }

    @GuardedBy("this")
    private boolean fitsConnectionLimit(Principal principal, ResourceOwner owner) {
        if (!(principal instanceof Principal.User)) {
            return admitted.used() < maxConnections + SUPER_USER_RESERVE;
        }
        if (principal.equals(Principal.ANONYMOUS) && !isLoginRequired) {
            return admitted.used() < maxConnections;
        }
        if (admitted.usedBy(owner) < CONNECTIONS_EXEMPT_FROM_SHARE) {
            return admitted.used() < maxConnections;
        }
        return admitted.admits(owner, 1);
    }

    /// An owner with few connections gets another even if its requests have used up its share.
    @GuardedBy("this")
    private boolean tryCharge(ResourceOwner owner) {
        if (memory == null) {
            return true;
        }
        var share = memory.forOwner(owner);
        if (owner.equals(ResourceOwner.SYSTEM)
                || admitted.usedBy(owner) < CONNECTIONS_EXEMPT_FROM_SHARE) {
            share.charge(connectionBytes);
            return true;
        }
        return share.tryAcquireWithinShare(connectionBytes);
    }

    synchronized void release(Principal principal, InetAddress network) {
        var owner = ownerOf(principal, network);
        admitted.add(owner, -1);
        if (memory != null) {
            memory.forOwner(owner).release(connectionBytes);
        }
    }

    private static ResourceOwner ownerOf(Principal principal, InetAddress network) {
        if (principal.equals(Principal.ANONYMOUS)) {
            return ResourceOwner.address(network.getHostAddress(), "");
        }
        return principal instanceof Principal.User(var name)
                ? ResourceOwner.user(name)
                : ResourceOwner.SYSTEM;
    }

    ProxyExemptions<ConnectionSlot> exemptions() {
        return exemptions;
    }

    void removePending(InetAddress network, ConnectionSlot slot) {
        pending.remove(network, slot);
    }

    void recordRefusal(RefusalCause cause, Channel connection) {
        refusals.record(cause, ClientAddress.of(connection));
        if (cause == RefusalCause.CONNECTION_LIMIT) {
            onRejected.run();
        }
    }
}

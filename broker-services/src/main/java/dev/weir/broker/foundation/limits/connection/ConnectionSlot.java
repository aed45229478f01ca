// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.authn.LoginResult;
import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;

import org.jspecify.annotations.Nullable;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Tracks how one connection counts toward its listener's connection limits
/// ([ConnectionAdmission]).
///
/// A new connection is *pending*, and counts toward a small separate limit. Once the client is
/// identified, the connection is *admitted*, and counts toward the listener's main limit. This
/// class closes a connection that is not admitted in time.
///
/// If the main limit is reached, the connection is rejected, but stays open briefly so that the
/// client can be sent an error. It counts as pending until it is closed. Thread-safe; never blocks.
public final class ConnectionSlot {

    /// The time within which a client must log in.
    public static final long LOGIN_TIMEOUT_MS = 10_000;

    /// The time within which a client that needs no login, or has a certificate, must send its
    /// first bytes. Some Kafka clients connect long before their first request, so this is Kafka's
    /// default `connections.max.idle.ms`.
    public static final long FIRST_BYTES_TIMEOUT_MS = 600_000;

    static final AttributeKey<ConnectionSlot> KEY = AttributeKey.valueOf("weir-connection-slot");

    /// The time for the client of a rejected connection to send a request and get the error.
    private static final long REJECTED_TIMEOUT_MS = 1_000;

    /// The time after the deadline in which requests in progress may finish.
    private static final long GRACE_MS = 5_000;

    private enum State {
        PENDING,
        ADMITTED,
        REJECTED,
        CLOSED
    }

    private final ConnectionAdmission admission;
    private final Channel channel;
    private final InetAddress network;
    private volatile State state = State.PENDING;
    private volatile boolean isShared;
    private volatile boolean isForwarded;
    private volatile boolean isExempt;
    private volatile boolean isDraining;
    private volatile boolean isDisplaced;
    private volatile Runnable onDeadline = () -> {};

    @GuardedBy("this")
    private @Nullable Principal principal;

    @GuardedBy("this")
    private @Nullable Future<?> timer;

    ConnectionSlot(ConnectionAdmission admission, Channel channel) {
        this.admission = admission;
        this.channel = channel;
        this.network =
                ClientAddress.of(channel) instanceof InetSocketAddress peer
                        ? networkOf(peer.getAddress())
                        : InetAddress.getLoopbackAddress();
    }

    /// Returns an IPv4 address, or the /64 network of an IPv6 address, all of which one host can
    /// use.
    private static InetAddress networkOf(InetAddress address) {
        if (!(address instanceof Inet6Address)) {
            return address;
        }
        var bytes = address.getAddress();
        Arrays.fill(bytes, 8, bytes.length, (byte) 0);
        try {
            return InetAddress.getByAddress(bytes);
        } catch (UnknownHostException e) {
            throw new IllegalStateException("an IPv6 address has an invalid length", e);
        }
    }

    /// Returns the slot of a connection that has delivered data to its protocol.
    public static ConnectionSlot of(Channel connection) {
        return Objects.requireNonNull(connection.attr(KEY).get());
    }

    /// Returns the client for which a connection is admitted, or null if it is not admitted.
    public static @Nullable Principal principalOf(Channel connection) {
        // Reading the attribute would create it.
        var slot = connection.hasAttr(KEY) ? connection.attr(KEY).get() : null;
        return slot == null ? null : slot.principal();
    }

    private synchronized @Nullable Principal principal() {
        return principal;
    }

    /// Counts the connection for a client that has authenticated. Only the first call has an
    /// effect, so a proxy's connection counts for its first user.
    ///
    /// @return whether the connection is admitted. If not, no request may be served for the client,
    ///   and the connection is closed shortly
    public boolean admit(Principal client) {
        if (state == State.PENDING) {
            tryAdmit(client);
        } else if (!isShared
                && !client.equals(Principal.ANONYMOUS)
                && !client.equals(principal())) {
            isShared = true;
        }
        return isAdmitted();
    }

    /// Records that the peer claims to be an HTTP proxy, by sending `X-Forwarded-For`.
    public void markForwarded() {
        isForwarded = true;
    }

    /// Records that the peer has been sent a GOAWAY.
    public void markDraining() {
        isDraining = true;
    }

    boolean isDraining() {
        return isDraining;
    }

    /// Returns whether the connection was closed for a newer one while it was exempt. Credentials
    /// that it has delivered must still be checked, and reported to [#onLoginChecked].
    public boolean isDisplaced() {
        return isDisplaced;
    }

    /// Makes a proxy [known][ProxyExemptions] after a valid login, even if the request has ended.
    public void onLoginChecked(LoginResult result) {
        if (isForwarded && !isAdmitted() && result instanceof LoginResult.Login) {
            admission.exemptions().onForwardedLogin(network);
        }
    }

    /// Returns whether a pending connection may exceed the limits on its traffic; see
    /// [ProxyExemptions]. Its deadline still applies.
    public synchronized boolean tryExempt() {
        if (isForwarded && !isExempt && state == State.PENDING) {
            isExempt = admission.exemptions().tryAcquire(network, this);
        }
        return isExempt;
    }

    /// Returns whether memory budgets limit the input, instead of the fixed limits before a login.
    public boolean isCharged() {
        return isExempt || isAdmitted();
    }

    @GuardedBy("this")
    private void leavePending() {
        admission.removePending(network, this);
        if (isExempt) {
            isExempt = false;
            admission.exemptions().release(network, this);
        }
    }

    private synchronized void tryAdmit(Principal client) {
        if (state != State.PENDING) {
            return;
        }
        if (isForwarded) {
            admission.exemptions().onForwardedLogin(network);
        }
        if (admission.tryAcquire(client, network)) {
            principal = client;
            state = State.ADMITTED;
            leavePending();
            cancelTimer();
        } else {
            state = State.REJECTED;
            admission.recordRefusal(RefusalCause.CONNECTION_LIMIT, channel);
            schedule(this::expire, REJECTED_TIMEOUT_MS);
        }
    }

    /// Returns whether the node has not closed the connection, or noticed that its peer has.
    public boolean isOpen() {
        return state != State.CLOSED;
    }

    /// Returns the owner of input that belongs to no request yet, or null unless it is
    /// [charged][#isCharged]. For a [shared][#isShared] connection that is its address, so that the
    /// first user cannot get it closed by using up its own memory.
    public @Nullable ResourceOwner inputOwner() {
        var client = isShared() ? Principal.ANONYMOUS : principal();
        return client == null
                ? null
                : RequestContext.ofConnection(
                                client, "", ClientAddress.of(channel), RequestContext.Source.CLIENT)
                        .owner();
    }

    /// Returns whether several users have logged in on the connection, or it is exempt.
    public boolean isShared() {
        return isExempt || (isShared && isAdmitted());
    }

    public boolean isAdmitted() {
        return state == State.ADMITTED;
    }

    /// Returns whether the client has authenticated, but the listener has no capacity for it.
    public boolean isRejected() {
        return state == State.REJECTED;
    }

    /// Returns whether the connection is admitted for a super user.
    public synchronized boolean isSuperUser() {
        return principal instanceof Principal.SuperUser;
    }

    /// Sets the action that asks the client to disconnect. It runs on the event loop, five seconds
    /// before a connection that has not been admitted is closed.
    public void onDeadline(Runnable action) {
        onDeadline = action;
    }

    /// Records that a client has exceeded a limit of its protocol before its login.
    public void recordExcess() {
        admission.recordRefusal(RefusalCause.UNAUTHENTICATED_TRAFFIC, channel);
    }

    /// Closes the connection without waiting for the peer, unless it is admitted. Event loop only.
    public void closeUnlessAdmitted() {
        if (!isAdmitted()) {
            // Bypasses the pipeline, whose handlers wait for open requests.
            channel.unsafe().close(channel.voidPromise());
        }
    }

    InetAddress network() {
        return network;
    }

    synchronized void startDeadline(long timeoutMs) {
        schedule(this::expire, timeoutMs);
    }

    private void expire() {
        synchronized (this) {
            if (state == State.ADMITTED || state == State.CLOSED) {
                return;
            }
            if (state == State.PENDING) {
                admission.recordRefusal(RefusalCause.LOGIN_TIMEOUT, channel);
            }
            schedule(this::closeUnlessAdmitted, GRACE_MS);
        }
        onDeadline.run();
    }

    /// Closes the connection because a newer one has taken its place in the pool or its exemption.
    void evict() {
        channel.eventLoop()
                .execute(
                        () -> {
                            if (state == State.PENDING) {
                                admission.recordRefusal(
                                        RefusalCause.UNAUTHENTICATED_LIMIT, channel);
                            }
                            if (isExempt) {
                                isDisplaced = true;
                            }
                            closeUnlessAdmitted();
                        });
    }

    synchronized void onClosed() {
        state = State.CLOSED;
        cancelTimer();
        leavePending();
        if (principal != null) {
            admission.release(principal, network);
            principal = null;
        }
    }

    @GuardedBy("this")
    private void schedule(Runnable task, long delayMs) {
        cancelTimer();
        timer = channel.eventLoop().schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    @GuardedBy("this")
    private void cancelTimer() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}

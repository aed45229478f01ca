// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.Consumer;

/// Exempts a few pending HTTP/2 connections of proxies from the limits on their traffic.
///
/// One client can fill a proxy's new connection with requests that never log in. Without an
/// exemption, the node would not read far enough to find the valid login of another client.
///
/// A proxy is *known* once a forwarded request from its address has logged in. Anyone can claim to
/// be a proxy, so an unknown address gets one exemption, which suffices for its first login. Only a
/// few unknown addresses are exempt at once, and a further one displaces the oldest. One address
/// can therefore neither keep a proxy from an exemption nor, while there is space, displace it.
///
/// Thread-safe.
///
/// @param <C> a connection
final class ProxyExemptions<C> {

    private static final int MAX_PROXIES = 1_024;

    /// Ordered by the last login.
    @GuardedBy("this")
    private final SequencedSet<InetAddress> proxies = new LinkedHashSet<>();

    @GuardedBy("this")
    private final FairShare exempt;

    /// The exempt connections of unknown proxies, the oldest first.
    @GuardedBy("this")
    private final SequencedMap<InetAddress, C> unknown = new LinkedHashMap<>();

    private final int maxUnknown;
    private final Consumer<C> evict;

    /// @param evict starts to close a displaced connection, which counts until its [#release]; must
    ///   not block
    ProxyExemptions(int maxConnections, Consumer<C> evict) {
        this.exempt = new FairShare(maxConnections);
        this.maxUnknown = Math.max(2, maxConnections / 4);
        this.evict = evict;
    }

    synchronized void onForwardedLogin(InetAddress network) {
        proxies.addLast(network);
        if (proxies.size() > MAX_PROXIES) {
            proxies.removeFirst();
        }
    }

    synchronized boolean tryAcquire(InetAddress network, C connection) {
        boolean fits = exempt.admits(ownerOf(network), 1);
        boolean isGranted =
                proxies.contains(network) ? fits : tryAddUnknown(network, connection, fits);
        if (isGranted) {
            exempt.add(ownerOf(network), 1);
        }
        return isGranted;
    }

    @GuardedBy("this")
    private boolean tryAddUnknown(InetAddress network, C connection, boolean fits) {
        if (exempt.usedBy(ownerOf(network)) > 0) {
            return false;
        }
        if (!fits || unknown.size() == maxUnknown) {
            var oldest = unknown.pollFirstEntry();
            if (oldest == null) {
                return false;
            }
            evict.accept(oldest.getValue());
        }
        unknown.put(network, connection);
        return true;
    }

    synchronized void release(InetAddress network, C connection) {
        unknown.remove(network, connection);
        exempt.add(ownerOf(network), -1);
    }

    private static ResourceOwner ownerOf(InetAddress network) {
        return ResourceOwner.address(network.getHostAddress(), "");
    }
}

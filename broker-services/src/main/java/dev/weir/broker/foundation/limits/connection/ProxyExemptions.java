// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Exempts a few pending HTTP/2 connections of proxies from the limits on their traffic.
///
/// One client can fill a proxy's new connection with requests that never log in. Without an
/// exemption, the node would not read far enough to find the valid login of another client.
///
/// A proxy is *known* once a forwarded request from its address has logged in. Anyone can claim to
/// be a proxy, so an unknown address gets one exemption, which suffices for its first login. Only a
/// few unknown addresses are exempt at once, and a further one displaces the oldest. One address
/// can therefore neither keep a proxy from an exemption nor, while there is space, displace it.
/// Many addresses together can displace it, so a login on a displaced connection still counts.
///
/// A *draining* connection has been sent a GOAWAY, and gets no further logins. One client can cause
/// that with resets, and keep the connection open with a call. An address at its limit therefore
/// displaces its own oldest draining connection.
///
/// Any user can make an address known. If all exemptions are in use, an address therefore displaces
/// a connection of one that has at least two more. An address without an exemption always gets one.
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

    /// The unknown addresses in [#holders]. Each has one connection there.
    @GuardedBy("this")
    private final Set<InetAddress> unknown = new HashSet<>();

    /// All exempt connections that have not been displaced, the oldest first.
    @GuardedBy("this")
    private final SequencedMap<C, InetAddress> holders = new LinkedHashMap<>();

    private final int maxUnknown;
    private final Predicate<C> isDraining;
    private final Consumer<C> evict;

    /// @param evict starts to close a displaced connection, which counts until its [#release]; must
    ///   not block
    ProxyExemptions(int maxConnections, Predicate<C> isDraining, Consumer<C> evict) {
        this.exempt = new FairShare(maxConnections);
        this.maxUnknown = Math.max(2, maxConnections / 4);
        this.isDraining = isDraining;
        this.evict = evict;
    }

    synchronized void onForwardedLogin(InetAddress network) {
        proxies.addLast(network);
        unknown.remove(network);
        if (proxies.size() > MAX_PROXIES) {
            proxies.removeFirst();
        }
    }

    synchronized boolean tryAcquire(InetAddress network, C connection) {
        boolean fits = exempt.admits(ownerOf(network), 1);
        boolean isGranted =
                proxies.contains(network)
                        ? fits || tryDisplaceDraining(network) || tryDisplaceOther(network)
                        : tryAddUnknown(network, fits);
        if (isGranted) {
            exempt.add(ownerOf(network), 1);
            holders.put(connection, network);
        }
        return isGranted;
    }

    @GuardedBy("this")
    private boolean tryAddUnknown(InetAddress network, boolean fits) {
        boolean isGranted;
        if (exempt.usedBy(ownerOf(network)) > 0) {
            isGranted = tryDisplaceDraining(network);
        } else {
            // FairShare leaves the last exemption free, for an address that has none.
            isGranted =
                    (fits && unknown.size() < maxUnknown)
                            || tryDisplaceUnknown()
                            || holders.size() < exempt.limit()
                            || tryDisplaceOther(network);
        }
        if (isGranted) {
            unknown.add(network);
        }
        return isGranted;
    }

    @GuardedBy("this")
    private boolean tryDisplaceUnknown() {
        var addresses = Set.copyOf(unknown);
        return tryDisplaceOldest((address, _) -> addresses.contains(address));
    }

    @GuardedBy("this")
    private boolean tryDisplaceDraining(InetAddress network) {
        return tryDisplaceOldest(
                (address, holder) -> address.equals(network) && isDraining.test(holder));
    }

    @GuardedBy("this")
    private boolean tryDisplaceOther(InetAddress network) {
        var addresses = holders.values();
        int own = Collections.frequency(addresses, network);
        return tryDisplaceOldest(
                        (address, _) -> Collections.frequency(addresses, address) > own + 1)
                || (exempt.usedBy(ownerOf(network)) == 0 && tryDisplaceOldest((_, _) -> true));
    }

    @GuardedBy("this")
    private boolean tryDisplaceOldest(BiPredicate<InetAddress, C> isEligible) {
        for (var holder : holders.entrySet()) {
            if (isEligible.test(holder.getValue(), holder.getKey())) {
                displace(holder.getValue(), holder.getKey());
                return true;
            }
        }
        return false;
    }

    @GuardedBy("this")
    private void displace(InetAddress network, C connection) {
        holders.remove(connection);
        unknown.remove(network);
        evict.accept(connection);
    }

    synchronized void release(InetAddress network, C connection) {
        if (holders.remove(connection) != null) {
            unknown.remove(network);
        }
        exempt.add(ownerOf(network), -1);
    }

    private static ResourceOwner ownerOf(InetAddress network) {
        return ResourceOwner.address(network.getHostAddress(), "");
    }
}

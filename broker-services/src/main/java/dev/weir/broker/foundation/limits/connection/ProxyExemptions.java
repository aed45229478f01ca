// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// Exempts a few pending HTTP/2 connections of proxies from the limits on their traffic.
///
/// One client can fill a proxy's new connection with requests that never log in. Without an
/// exemption, the node would not read far enough to find the valid login of another client.
///
/// A proxy is *known* once a forwarded request from its address has logged in. Anyone can claim to
/// be a proxy, so an unknown one gets an exemption only while none is in use. That suffices for the
/// first login after the node's start.
///
/// Thread-safe.
final class ProxyExemptions {

    private static final int MAX_PROXIES = 1_024;

    /// Ordered by the last login.
    @GuardedBy("this")
    private final SequencedSet<InetAddress> proxies = new LinkedHashSet<>();

    @GuardedBy("this")
    private final FairShare exempt;

    ProxyExemptions(int maxConnections) {
        this.exempt = new FairShare(maxConnections);
    }

    synchronized void onForwardedLogin(InetAddress network) {
        proxies.addLast(network);
        if (proxies.size() > MAX_PROXIES) {
            proxies.removeFirst();
        }
    }

    synchronized boolean tryAcquire(InetAddress network) {
        boolean isGranted =
                proxies.contains(network) ? exempt.admits(ownerOf(network), 1) : exempt.used() == 0;
        if (isGranted) {
            exempt.add(ownerOf(network), 1);
        }
        return isGranted;
    }

    synchronized void release(InetAddress network) {
        exempt.add(ownerOf(network), -1);
    }

    private static ResourceOwner ownerOf(InetAddress network) {
        return ResourceOwner.address(network.getHostAddress(), "");
    }
}

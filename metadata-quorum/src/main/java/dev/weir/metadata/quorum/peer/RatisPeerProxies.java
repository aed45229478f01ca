// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.PeerProxyMap;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Changes the address at which a running Ratis server calls another voter. Ratis keeps the first
/// address of each peer until the process ends, and has no API to replace it.
final class RatisPeerProxies {
    private RatisPeerProxies() {}

    /// Makes later calls to `peer` use its address, and closes the old connection in the
    /// background.
    static void replace(PeerProxyMap<?> proxies, RaftPeer peer) {
        Closeable previous;
        // Ratis looks a missing peer up again under this lock.
        synchronized (field(proxies, "resetLock")) {
            previous = currentProxy(proxies, peer);
            ((Map<?, ?>) field(proxies, "peers")).remove(peer.getId());
            proxies.addRaftPeers(List.of(peer));
        }
        var _ =
                Thread.ofVirtual()
                        .name("weir-voter-address")
                        .start(() -> IOUtils.cleanup(PeerProxyMap.LOG, previous));
    }

    private static Closeable currentProxy(PeerProxyMap<?> proxies, RaftPeer peer) {
        try {
            return proxies.computeIfAbsent(peer).get();
        } catch (IOException _) {
            // The server is closing, and closes its proxies itself.
            return () -> {};
        }
    }

    private static Object field(PeerProxyMap<?> proxies, String name) {
        try {
            var field = PeerProxyMap.class.getDeclaredField(name);
            field.setAccessible(true);
            return field.get(proxies);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("failed to change a voter's address in Ratis", e);
        }
    }
}

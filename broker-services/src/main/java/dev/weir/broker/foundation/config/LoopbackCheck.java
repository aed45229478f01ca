// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.stream.Stream;

/// A startup check that detects when a node listens on or advertises a loopback address although
/// its peers run on other machines and could not reach it.
///
/// The peers are the other entries of `quorum.voters` and those of `cluster.bootstrap`. Their names
/// are resolved only if one of this node's addresses is on loopback.
///
/// Each node checks itself, because only it knows which addresses belong to its machine. A check by
/// the controller would also depend on which node registers first.
public final class LoopbackCheck {

    private static final Logger LOG = LoggerFactory.getLogger(LoopbackCheck.class);

    private LoopbackCheck() {}

    /// Checks the internal address and, for a voter, the quorum address. May block on DNS.
    ///
    /// A listener whose host name resolves to loopback only causes a warning, because a local proxy
    /// may forward to it.
    ///
    /// @throws ConfigException if the node would advertise a loopback address to another machine
    public static void run(BrokerConfig config) {
        check(
                config,
                "internal",
                config.internalListenAddress(),
                config.internalAdvertisedAddress());
        if (!config.isObserver() || config.initialVoterIds().contains(config.nodeId())) {
            check(config, "quorum", config.quorumListenAddress(), config.quorumAdvertisedAddress());
        }
    }

    private static void check(
            BrokerConfig config, String listener, HostPort listen, HostPort advertised) {
        if (advertised.isLoopback()) {
            var peer = remotePeer(config);
            if (peer.isPresent()) {
                throw new ConfigException(
                        "%s.%s.address=%s is a loopback address, which the node at %s cannot reach from another machine: set %s.listen.address, and %s.advertised.address if it differs, to an address of this host that the other nodes can reach"
                                .formatted(
                                        listener,
                                        advertised.equals(listen) ? "listen" : "advertised",
                                        advertised,
                                        peer.get(),
                                        listener,
                                        listener));
            }
        }
        misleadingName(listener + ".listen.address", listen)
                .filter(_ -> remotePeer(config).isPresent())
                .ifPresent(LOG::warn);
    }

    /// Describes a listener whose host is a name that resolves to a loopback address, as Debian's
    /// `/etc/hosts` does for the machine's own name. May block on DNS.
    ///
    /// @param key the configuration key that has the value `listen`
    /// @return empty if the host is written as loopback, is unknown, or resolves to anything else
    public static Optional<String> misleadingName(String key, HostPort listen) {
        if (listen.isLoopback()) {
            return Optional.empty();
        }
        return Optional.ofNullable(listen.toSocketAddress().getAddress())
                .filter(InetAddress::isLoopbackAddress)
                .map(
                        address ->
                                "%s=%s resolves to the loopback address %s on this host, so other machines cannot connect to it: correct /etc/hosts, or listen on an IP address"
                                        .formatted(key, listen, address.getHostAddress()));
    }

    private static Optional<HostPort> remotePeer(BrokerConfig config) {
        var voters =
                config.quorumVoters().stream()
                        .filter(voter -> voter.nodeId() != config.nodeId())
                        .map(VoterConfig::address);

        return Stream.concat(voters, config.bootstrapAddresses().stream())
                .filter(LoopbackCheck::isRemote)
                .findFirst();
    }

    /// Returns whether an address belongs to another machine. Returns `false` for a name that does
    /// not resolve, because it may be this machine's. May block on DNS.
    public static boolean isRemote(HostPort peer) {
        if (peer.isLoopback()) {
            return false;
        }
        try {
            var address = InetAddress.getByName(peer.host());
            return !address.isLoopbackAddress()
                    && !address.isAnyLocalAddress()
                    && NetworkInterface.getByInetAddress(address) == null;
        } catch (UnknownHostException e) {
            LOG.debug("Failed to resolve the peer {}", peer, e);
            return false;
        } catch (SocketException e) {
            LOG.debug("Failed to list the network interfaces", e);
            return false;
        }
    }
}

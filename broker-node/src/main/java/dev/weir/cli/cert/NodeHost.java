// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import dev.weir.address.HostPort;
import dev.weir.broker.foundation.config.Listener;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// The id and address of a node in a [ClusterDirectory].
///
/// @param address the client address. The quorum, internal, metrics and console listeners use the
///   next four port numbers.
public record NodeHost(int nodeId, HostPort address) {
    private static final int DEFAULT_PORT = 9400;

    /// The distance between the default ports of nodes on the same host.
    private static final int PORT_STEP = 10;

    private static final int PORT_COUNT = Listener.values().length;
    private static final String LABEL = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
    private static final Pattern DNS_NAME =
            Pattern.compile("(\\*\\.)?(" + LABEL + "\\.)*(?![0-9]+$)" + LABEL);
    private static final Pattern ENTRY =
            Pattern.compile("(?:([0-9]{1,9})=)?(\\[.*]|[^:]*)(?::([0-9]{1,5}))?");

    /// Parses entries of the form `[ID=]HOST[:PORT]`. An entry without an id gets the next higher
    /// one, and an entry without a port the lowest default port that is free on its host.
    ///
    /// @param existing nodes whose ids and ports are taken
    /// @return only the new nodes
    /// @throws IllegalArgumentException if an entry is malformed or conflicts with another
    public static List<NodeHost> parse(List<String> entries, List<NodeHost> existing) {
        var all = new ArrayList<>(existing);
        for (var entry : entries) {
            var node = parseEntry(entry.strip(), all);
            for (var other : all) {
                if (other.nodeId == node.nodeId || other.sharesPortsWith(node)) {
                    throw new IllegalArgumentException(
                            "'%s' has the id or a port of node %d at %s: each node needs its own id and %d ports"
                                    .formatted(entry, other.nodeId, other.address, PORT_COUNT));
                }
            }
            all.add(node);
        }
        return List.copyOf(all.subList(existing.size(), all.size()));
    }

    private static NodeHost parseEntry(String entry, List<NodeHost> others) {
        var match = ENTRY.matcher(entry);
        if (!match.matches()) {
            throw new IllegalArgumentException(
                    "'" + entry + "' is not [ID=]HOST[:PORT]: put an IPv6 address in brackets");
        }
        var host = match.group(2).replaceAll("^\\[|]$", "");
        requireCertifiable(host);
        int nodeId =
                match.group(1) != null
                        ? Integer.parseInt(match.group(1))
                        : others.stream().mapToInt(NodeHost::nodeId).max().orElse(0) + 1;
        var node =
                new NodeHost(
                        nodeId,
                        new HostPort(
                                host,
                                match.group(3) == null
                                        ? DEFAULT_PORT
                                        : Integer.parseInt(match.group(3))));
        while (match.group(3) == null && others.stream().anyMatch(node::sharesPortsWith)) {
            node = new NodeHost(nodeId, new HostPort(host, node.address.port() + PORT_STEP));
        }
        if (node.address(Listener.CONSOLE).isWildcard()) {
            throw new IllegalArgumentException(
                    "'"
                            + entry
                            + "' is a wildcard: use an address under which clients and nodes reach"
                            + " the host");
        }
        return node;
    }

    /// Checks that a certificate can name `host`.
    ///
    /// @throws IllegalArgumentException if it is neither an IP address nor a DNS name
    public static void requireCertifiable(String host) {
        if (!isIpAddress(host) && !DNS_NAME.matcher(host).matches()) {
            throw new IllegalArgumentException(
                    "'"
                            + host
                            + "' is neither an IP address nor a DNS name of letters, digits, '-'"
                            + " and '.'");
        }
    }

    static boolean isIpAddress(String host) {
        try {
            var _ = InetAddress.ofLiteral(host);
            // The JDK also accepts abbreviations such as "10.1".
            return host.contains(":") || host.chars().filter(c -> c == '.').count() == 3;
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    /// Returns the address under which other machines reach a listener.
    public HostPort address(Listener listener) {
        int offset =
                switch (listener) {
                    case CLIENT -> 0;
                    case QUORUM -> 1;
                    case INTERNAL -> 2;
                    case METRICS -> 3;
                    case CONSOLE -> 4;
                };
        return new HostPort(address.host(), address.port() + offset);
    }

    /// Returns the address to which a listener binds. A name is not used for it, because it may
    /// resolve to loopback or to the address of a NAT gateway on the host itself.
    public HostPort bindAddress(Listener listener) {
        var advertised = address(listener);
        return isIpAddress(address.host()) || address.isLoopback()
                ? advertised
                : new HostPort("0.0.0.0", advertised.port());
    }

    private boolean sharesPortsWith(NodeHost other) {
        return address.host().equalsIgnoreCase(other.address.host())
                && Math.abs(address.port() - other.address.port()) < PORT_COUNT;
    }

    /// Returns `ID=HOST:PORT`.
    @Override
    public String toString() {
        return nodeId + "=" + address;
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.address.HostPort;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// One entry of `cluster.initial.nodes`, written as `ID@HOST` or `ID@HOST:PORT`.
///
/// @param nodeId the node's `node.id`, at least 1
/// @param address the address at which the other nodes reach its internal listener
public record InitialNode(int nodeId, HostPort address) {
    private static final int MAX_NODES = 9;
    private static final Pattern ENTRY = Pattern.compile("([1-9]\\d{0,8})@(.+)");

    /// Parses the entries of the list, and sorts them by node id.
    ///
    /// @throws IllegalArgumentException with the reason, if the list is invalid
    static List<InitialNode> parseAll(List<String> entries) {
        if (entries.isEmpty() || entries.size() > MAX_NODES) {
            throw new IllegalArgumentException("it must list 1 to " + MAX_NODES + " nodes");
        }
        var nodes = new TreeMap<Integer, InitialNode>();
        var addresses = new HashSet<HostPort>();
        for (var entry : entries) {
            var node = parse(entry);
            if (nodes.put(node.nodeId(), node) != null) {
                throw new IllegalArgumentException("node " + node.nodeId() + " is listed twice");
            }
            if (!addresses.add(node.address())) {
                throw new IllegalArgumentException(node.address() + " is listed twice");
            }
        }
        return List.copyOf(nodes.values());
    }

    private static InitialNode parse(String text) {
        var entry = ENTRY.matcher(text);
        if (!entry.matches()) {
            throw new IllegalArgumentException(
                    "each entry needs a node id of at least 1 and a host");
        }
        var address = entry.group(2);
        if (address.endsWith("]") || !address.contains(":")) {
            address += ":" + BrokerConfigKey.defaultPort(BrokerConfigKey.INTERNAL_LISTEN_ADDRESS);
        }
        return new InitialNode(Integer.parseInt(entry.group(1)), HostPort.parse(address));
    }

    /// Returns whether this entry names a machine. Either name may omit the other's domain.
    boolean hasHostName(String hostName) {
        var listed = address.host().toLowerCase(Locale.ROOT) + ".";
        var actual = hostName.toLowerCase(Locale.ROOT) + ".";
        return listed.startsWith(actual) || actual.startsWith(listed);
    }

    @Override
    public String toString() {
        return nodeId + "@" + address;
    }
}

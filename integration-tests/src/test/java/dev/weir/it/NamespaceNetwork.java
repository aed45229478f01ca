// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// A virtual network in which each node has its own network namespace and packets between hosts can
/// be dropped. The hosts and the test process are connected to a bridge in a further namespace.
/// Requires root and `ip`.
///
/// Packets are dropped silently, by giving the sender a neighbor entry with an unused MAC address.
/// This affects one direction only and needs no packet filter.
///
/// Each network locks a numbered slot that determines its names and its subnet, so several can
/// exist on a machine at the same time.
public final class NamespaceNetwork implements ProcessCluster.NodeEnvironment, AutoCloseable {

    /// The host number of the test process.
    static final int CLIENT = 254;

    private static final int SLOTS = 32;
    private static final String BLACKHOLE_MAC_PREFIX = "02:00:00:00:00:";

    /// The slots that this process holds. Opening a lock file twice would release its lock.
    private static final Set<Integer> OWN_SLOTS = ConcurrentHashMap.newKeySet();

    private record Edge(int from, int to) {}

    private final int slot;
    private final FileChannel lockFile;
    private final String switchName;
    private final String clientLink;
    private final Set<Edge> dropped = new HashSet<>();

    private NamespaceNetwork(int slot, FileChannel lockFile) {
        this.slot = slot;
        this.lockFile = lockFile;
        this.switchName = namePrefix() + "switch";
        this.clientLink = namePrefix() + "c";
    }

    /// Creates the bridge and the hosts 1 to `hosts`. Removes anything that an earlier run left in
    /// the slot.
    public static NamespaceNetwork create(int hosts) {
        if (!System.getProperty("user.name").equals("root")) {
            throw new AssertionError("network namespaces need root");
        }
        var network = lockSlot();
        network.remove();
        network.build(hosts);
        return network;
    }

    private static NamespaceNetwork lockSlot() {
        for (var slot = 0; slot < SLOTS; slot++) {
            if (!OWN_SLOTS.add(slot)) {
                continue;
            }
            try {
                var path = Path.of("/run/weir-test-network-" + slot + ".lock");
                var file =
                        FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                if (file.tryLock() != null) {
                    return new NamespaceNetwork(slot, file);
                }
                file.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            OWN_SLOTS.remove(slot);
        }
        throw new AssertionError("all " + SLOTS + " test networks are in use");
    }

    private void build(int hosts) {
        ShellCommand.run("ip", "netns", "add", switchName);
        ShellCommand.run("ip", "-n", switchName, "link", "add", "br0", "type", "bridge");
        ShellCommand.run("ip", "-n", switchName, "link", "set", "br0", "up");
        for (var host = 1; host <= hosts; host++) {
            var name = namespace(host);
            ShellCommand.run("ip", "netns", "add", name);
            addVethPair(host, "eth0", name);
            ShellCommand.run("ip", "-n", name, "link", "set", "lo", "up");
            ShellCommand.run("ip", "-n", name, "addr", "add", address(host) + "/24", "dev", "eth0");
            ShellCommand.run("ip", "-n", name, "link", "set", "eth0", "up");
        }
        addVethPair(CLIENT, clientLink, "1");
        ShellCommand.run("ip", "addr", "add", address(CLIENT) + "/24", "dev", clientLink);
        ShellCommand.run("ip", "link", "set", clientLink, "up");
    }

    /// Connects the bridge to a namespace, which is given by its name or by a process id.
    private void addVethPair(int host, String device, String namespace) {
        var port = "port" + host;
        ShellCommand.run(
                "ip",
                "-n",
                switchName,
                "link",
                "add",
                port,
                "type",
                "veth",
                "peer",
                "name",
                device,
                "netns",
                namespace);
        ShellCommand.run("ip", "-n", switchName, "link", "set", port, "master", "br0");
        ShellCommand.run("ip", "-n", switchName, "link", "set", port, "up");
    }

    private void remove() {
        // Deleting a namespace leaves its links in place while a process or socket still uses it.
        ShellCommand.output("ip", "link", "del", clientLink);
        for (var name : ShellCommand.output("ip", "netns", "list").lines().toList()) {
            if (name.startsWith(namePrefix())) {
                ShellCommand.run("ip", "netns", "del", name.split(" ", 2)[0]);
            }
        }
    }

    @Override
    public String host(int node) {
        return address(node);
    }

    @Override
    public List<String> commandPrefix(int node) {
        return List.of("ip", "netns", "exec", namespace(node));
    }

    @Override
    public String extraConfig(int node) {
        return "insecure.listeners=true";
    }

    /// Returns the file of a host's network namespace, for container runtimes.
    public Path namespaceFile(int host) {
        return Path.of("/run/netns", namespace(host));
    }

    /// Disconnects a host for good, so that its address no longer responds.
    public void disconnect(int host) {
        ShellCommand.run("ip", "-n", namespace(host), "link", "set", "eth0", "down");
    }

    /// Drops packets from one host to another. The opposite direction is not affected.
    void drop(int from, int to) {
        if (dropped.add(new Edge(from, to))) {
            neighbour(
                    from,
                    "replace",
                    address(to),
                    "lladdr",
                    BLACKHOLE_MAC_PREFIX + "%02x".formatted(to),
                    "nud",
                    "permanent");
        }
    }

    /// Drops packets between two hosts in both directions.
    void dropBoth(int one, int other) {
        drop(one, other);
        drop(other, one);
    }

    /// Stops dropping packets.
    void heal() {
        for (var edge : dropped) {
            neighbour(edge.from(), "del", address(edge.to()));
        }
        dropped.clear();
    }

    private void neighbour(int host, String action, String... rest) {
        var command = new ArrayList<>(List.of("ip"));
        if (host != CLIENT) {
            command.addAll(List.of("-n", namespace(host)));
        }
        command.addAll(List.of("neigh", action));
        command.addAll(List.of(rest));
        command.addAll(List.of("dev", host == CLIENT ? clientLink : "eth0"));
        ShellCommand.run(command.toArray(String[]::new));
    }

    private String namePrefix() {
        return "weirnet" + slot + "-";
    }

    private String namespace(int host) {
        return namePrefix() + host;
    }

    /// Returns an address in 198.18.0.0/15, which RFC 2544 reserves for tests.
    private String address(int host) {
        return "198.19." + (200 + slot) + "." + host;
    }

    @Override
    public void close() {
        try (lockFile) {
            remove();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            OWN_SLOTS.remove(slot);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.formation.ClusterIdChangedException;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.node.BrokerStartException;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.diskspace.DiskSpace;
import dev.weir.log.DirectoryShortage;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.replica.storage.DataDirectories;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Runs a [BrokerNode], and restarts it within the process when space becomes available in a data
/// directory that went offline because it was full (ADR 0047). The restarted node recovers its logs
/// and registers as after any other start.
///
/// One thread calls [#run]. Any thread may call the other methods.
public final class NodeSupervisor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeSupervisor.class);

    private static final long CHECK_INTERVAL_MS = 5_000;
    private static final long MAX_BACKOFF_MS = TimeUnit.MINUTES.toMillis(5);

    /// A node that has run for this long resets the backoff.
    private static final long STABLE_NS = TimeUnit.MINUTES.toNanos(30);

    private static final long STOP_TIMEOUT_MS = 60_000;

    private final Supplier<BrokerNode> launcher;
    private final Disk disk;
    private final long checkIntervalMs;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile BrokerNode node;

    /// Launches the first node, without waiting until it is ready.
    ///
    /// @param launcher launches a node; called again for each restart
    /// @throws BrokerStartException if the node cannot start
    public NodeSupervisor(Supplier<BrokerNode> launcher) {
        this(launcher, new RealDisk(), CHECK_INTERVAL_MS);
    }

    /// @param disk used to check the data directories for space
    NodeSupervisor(Supplier<BrokerNode> launcher, Disk disk, long checkIntervalMs) {
        this.launcher = launcher;
        this.disk = disk;
        this.checkIntervalMs = checkIntervalMs;
        this.node = launch(launcher);
    }

    private static BrokerNode launch(Supplier<BrokerNode> launcher) {
        var launched = launcher.get();
        launched.problems().addSource(() -> problem(launched.directories()));
        return launched;
    }

    private static Optional<NodeProblem> problem(DataDirectories directories) {
        var shortages = directories.shortages();
        if (shortages.isEmpty()) {
            return Optional.empty();
        }
        var paths =
                shortages.stream()
                        .map(shortage -> shortage.path().toString())
                        .collect(Collectors.joining(", "));
        return Optional.of(
                new NodeProblem(
                        HealthCode.DISK_FULL,
                        "waiting for space in " + paths + ", whose replicas are offline",
                        "Free up %d inodes, and %d MiB more than the size of journal.wal, but never delete that file. Check quotas and thin volumes too. The node then restarts by itself, provided that data.dir is usable and the metadata quorum has a leader."
                                .formatted(
                                        DiskSpace.RESERVED_INODES,
                                        DirectoryShortage.MIN_FREE_BYTES >> 20)));
    }

    /// Returns the node that was launched last. It is closed during a restart.
    public BrokerNode node() {
        return node;
    }

    /// Waits until the first node is ready, like [BrokerNode#awaitReady]. An empty node without
    /// `cluster.id` is restarted when it has learned the id of its cluster (ADR 0038).
    public void awaitReady() throws InterruptedException {
        try {
            node.awaitReady();
        } catch (ClusterIdChangedException e) {
            LOG.info("Restarting the node with the cluster id {}", e.clusterId());
            relaunch(() -> new NodeDirectories(node.config()).changeClusterId(e.clusterId()));
        }
    }

    /// Restarts the node whenever that ends a shortage, until [#close] is called. Call it once the
    /// first node is ready.
    ///
    /// @throws BrokerStartException if a restart fails; no node is running then
    public void run() throws InterruptedException {
        long backoffMs = checkIntervalMs;
        long startNs = System.nanoTime();
        while (awaitSpace(backoffMs)) {
            boolean wasStable = System.nanoTime() - startNs > STABLE_NS;
            backoffMs = Math.min(2 * (wasStable ? checkIntervalMs : backoffMs), MAX_BACKOFF_MS);
            restart();
            startNs = System.nanoTime();
        }
    }

    /// Waits for at least `backoffMs`, and until a restart is due. Returns false once closed.
    private boolean awaitSpace(long backoffMs) throws InterruptedException {
        long waitMs = backoffMs;
        while (!closed.await(waitMs, TimeUnit.MILLISECONDS)) {
            var directories = node.directories();
            if (!directories.shortages().isEmpty()
                    && node.isConnectedToQuorum()
                    && directories.prepareRestart(disk)) {
                return true;
            }
            waitMs = checkIntervalMs;
        }
        return false;
    }

    private void restart() throws InterruptedException {
        LOG.warn("Restarting the node, because an offline data directory has space again");
        try {
            node.close();
        } catch (RuntimeException e) {
            LOG.warn("The node did not shut down cleanly, so its start recovers the logs", e);
        }
        relaunch(() -> {});
    }

    /// @param whileStopped runs when the closed node has released its directories
    private void relaunch(Runnable whileStopped) throws InterruptedException {
        if (!node.directories().awaitStopped(STOP_TIMEOUT_MS)) {
            throw new BrokerStartException(
                    "cannot restart the node, because an operation on a data directory has not"
                            + " ended: check whether a disk hangs, and start the node again",
                    null);
        }
        if (isClosed()) {
            return;
        }
        whileStopped.run();
        node = launch(launcher);
        if (isClosed()) {
            node.close();
        } else {
            awaitReady();
        }
    }

    private boolean isClosed() {
        return closed.getCount() == 0;
    }

    /// Shuts the node down, like [BrokerNode#close]. Does not wait for a launch that is in
    /// progress; [#run] closes that node.
    @Override
    public void close() {
        closed.countDown();
        node.close();
    }
}

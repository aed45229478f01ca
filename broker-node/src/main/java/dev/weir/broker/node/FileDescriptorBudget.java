// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import com.sun.management.UnixOperatingSystemMXBean;

import dev.weir.broker.foundation.limits.memory.HeapScale;

import java.lang.management.ManagementFactory;

/// Divides the process's file descriptor limit (`ulimit -n`) among log files, connections from
/// other nodes and client connections.
///
/// An eighth of the limit, at most 512, is reserved for the JVM and the cluster metadata. Of the
/// rest, half is for log files, an eighth for connections from other nodes, and the remainder for
/// clients. Log files are reopened on demand, so their share does not limit the number of
/// partitions.
///
/// @param logFiles the maximum number of open log files
/// @param nodeConnections the maximum number of connections from other nodes
/// @param clientConnections the maximum number of client connections
public record FileDescriptorBudget(int logFiles, int nodeConnections, int clientConnections) {

    private static final int MAX_RESERVED = 512;

    /// This maximum and the next are for a heap of 512 MiB, and grow with it. They grow only into
    /// descriptors that clients cannot use, so that a larger heap never allows fewer connections.
    private static final int MAX_LOG_FILES = 8_192;

    private static final int MAX_NODE_CONNECTIONS = 1_024;

    /// Divides a limit of `limit` file descriptors.
    ///
    /// @param maxConnections the value of `max.connections`
    static FileDescriptorBudget of(long limit, long heapBytes, int maxConnections) {
        var available = limit - Math.min(MAX_RESERVED, limit / 8);
        var logFiles = clamp(available / 2, MAX_LOG_FILES);
        var nodeConnections = clamp(available / 8, MAX_NODE_CONNECTIONS);
        long spare = Math.max(0, available - logFiles - nodeConnections - maxConnections);
        logFiles = clamp(logFiles + spare / 2, HeapScale.of(MAX_LOG_FILES, heapBytes));
        nodeConnections =
                clamp(nodeConnections + spare / 8, HeapScale.of(MAX_NODE_CONNECTIONS, heapBytes));
        return new FileDescriptorBudget(
                logFiles,
                nodeConnections,
                clamp(available - logFiles - nodeConnections, Integer.MAX_VALUE));
    }

    private static int clamp(long share, int max) {
        return (int) Math.max(1, Math.min(share, max));
    }

    static FileDescriptorBudget ofThisProcess(int maxConnections) {
        return of(
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os
                        ? os.getMaxFileDescriptorCount()
                        : Integer.MAX_VALUE,
                Runtime.getRuntime().maxMemory(),
                maxConnections);
    }
}

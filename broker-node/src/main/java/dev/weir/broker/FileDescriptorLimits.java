// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import com.sun.management.UnixOperatingSystemMXBean;

import java.lang.management.ManagementFactory;

/// How a node divides the descriptors that its process may have (`ulimit -n`): an eighth, 512 at
/// the most, is for the program and the cluster's metadata; half of the rest for the files of logs,
/// an eighth of it for connections of other nodes, what is left for those of clients.
///
/// Files of logs that are not open are opened when they are used, so that their share bounds no
/// number of partitions.
///
/// @param logFiles open at a time
/// @param nodeConnections at a time
/// @param clientConnections at a time
record FileDescriptorLimits(int logFiles, int nodeConnections, int clientConnections) {

    private static final int MAX_RESERVED = 512;

    /// More would save nothing: what is used again within moments is among them.
    private static final int MAX_LOG_FILES = 8_192;

    private static final int MAX_NODE_CONNECTIONS = 1_024;

    /// @param limit descriptors of the process
    static FileDescriptorLimits of(long limit) {
        var available = limit - Math.min(MAX_RESERVED, limit / 8);
        var logFiles = clamp(available / 2, MAX_LOG_FILES);
        var nodeConnections = clamp(available / 8, MAX_NODE_CONNECTIONS);
        return new FileDescriptorLimits(
                logFiles,
                nodeConnections,
                clamp(available - logFiles - nodeConnections, Integer.MAX_VALUE));
    }

    private static int clamp(long share, int max) {
        return (int) Math.max(1, Math.min(share, max));
    }

    static FileDescriptorLimits ofThisProcess() {
        return of(
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os
                        ? os.getMaxFileDescriptorCount()
                        : Integer.MAX_VALUE);
    }
}

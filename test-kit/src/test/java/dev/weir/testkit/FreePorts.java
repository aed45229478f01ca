// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/// Assigns free TCP ports to tests. Thread-safe.
///
/// A port that is free now may belong to a node that has not bound it yet, or that is restarting.
/// Therefore, no port is returned twice, neither in one JVM nor in two JVMs that run at the same
/// time. A JVM leases a block of ports by listening on the block's first port until it exits.
public final class FreePorts {

    /// The range ends below the ports from which the quorum and `weir dev` (20,000 and above) and
    /// the kernel (32,768 and above) choose at random.
    private static final int MIN_PORT = 10_000;

    private static final int BLOCKS = 20;

    /// Large enough for the 404 consecutive ports of `weir dev`.
    private static final int BLOCK_SIZE = 500;

    /// Keeps the sockets reachable, because the garbage collector would close them.
    private static final List<ServerSocket> LEASES = new ArrayList<>();

    private static int nextPort;
    private static int blockEnd;

    private FreePorts() {}

    /// Returns a port that is free on the loopback address.
    public static int next() {
        return consecutive(1);
    }

    /// Returns the first of `count` consecutive ports that are free on the loopback address.
    public static synchronized int consecutive(int count) {
        if (count < 1 || count >= BLOCK_SIZE) {
            throw new IllegalArgumentException(
                    "count must be between 1 and " + (BLOCK_SIZE - 1) + ", but is " + count);
        }
        while (true) {
            if (nextPort + count > blockEnd) {
                leaseBlock();
            }
            int first = nextPort;
            nextPort += count;
            if (IntStream.range(first, nextPort).allMatch(FreePorts::isFree)) {
                return first;
            }
        }
    }

    private static void leaseBlock() {
        // A random start avoids the ports that the previous JVM has just used.
        int start = ThreadLocalRandom.current().nextInt(BLOCKS);
        for (int i = 0; i < BLOCKS; i++) {
            int leasePort = MIN_PORT + (start + i) % BLOCKS * BLOCK_SIZE;
            try {
                LEASES.add(listen(leasePort));
                nextPort = leasePort + 1;
                blockEnd = leasePort + BLOCK_SIZE;
                return;
            } catch (IOException _) {
                // The block is leased already. Try the next one.
            }
        }
        throw new IllegalStateException(
                "cannot find a free port: all %d blocks from port %d are leased, %d of them by this JVM; run fewer tests at once"
                        .formatted(BLOCKS, MIN_PORT, LEASES.size()));
    }

    private static boolean isFree(int port) {
        try (var _ = listen(port)) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import dev.weir.compare.CpuTime;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/// A minimal benchmark client for [BaselineServer] that shows the lowest possible cost of
/// transferring batches. It uses one thread and one connection, sends from preallocated direct
/// memory, and discards what it receives.
///
/// Arguments: the operation (a constant of [BaselineServer]), the port, the server's process id,
/// the batch size in bytes, the number of batches in flight, the number of warm-up batches, and the
/// number of measured batches. Prints one JSON line with the throughput and the CPU time of both
/// processes, excluding the warm-up.
public final class BaselineClient {

    /// Larger than the CPU caches, so that the data is read from main memory.
    private static final int POOL_BYTES = BaselineServer.RING_BYTES;

    private static final int FILL_BYTES = 1024 * 1024;

    private static final double BYTES_PER_MB = 1e6;
    private static final double BYTES_PER_GB = 1e9;

    private final SocketChannel socket;
    private final int batchBytes;
    private final int maxOutstanding;

    private BaselineClient(SocketChannel socket, int batchBytes, int maxOutstanding) {
        this.socket = socket;
        this.batchBytes = batchBytes;
        this.maxOutstanding = maxOutstanding;
    }

    /// Runs the client with the arguments described in the class comment.
    public static void main(String[] arguments) throws IOException {
        var mode = Integer.parseInt(arguments[0]);
        var address =
                new InetSocketAddress(
                        InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[1]));
        var nodePid = List.of(Long.parseLong(arguments[2]));
        var batchBytes = Integer.parseInt(arguments[3]);
        var warmUp = Long.parseLong(arguments[5]);
        var batches = Long.parseLong(arguments[6]);
        try (var socket = SocketChannel.open(address)) {
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
            var client = new BaselineClient(socket, batchBytes, Integer.parseInt(arguments[4]));
            client.sendMode(mode);
            var workload =
                    mode == BaselineServer.FETCH
                            ? client.fetchWorkload()
                            : client.produceWorkload();
            workload.exchange(warmUp);
            var clientBefore = CpuTime.ownSeconds();
            var nodeBefore = CpuTime.seconds(nodePid);
            var startNs = System.nanoTime();
            workload.exchange(batches);
            var seconds = (System.nanoTime() - startNs) / 1e9;
            var nodeSeconds = CpuTime.seconds(nodePid) - nodeBefore;
            var clientSeconds = CpuTime.ownSeconds() - clientBefore;
            var bytes = batches * (double) batchBytes;
            System.out.printf(
                    Locale.ROOT,
                    "{\"batches\":%d,\"megabytesPerSecond\":%.3f,\"clientCpuSecondsPerGb\":%.4f,"
                            + "\"nodeCpuSecondsPerGb\":%.4f}%n",
                    batches,
                    bytes / BYTES_PER_MB / seconds,
                    clientSeconds / (bytes / BYTES_PER_GB),
                    nodeSeconds / (bytes / BYTES_PER_GB));
        }
    }

    /// Sends or requests batches and waits for all responses.
    private interface Workload {
        void exchange(long batches) throws IOException;
    }

    private Workload produceWorkload() {
        var pool = ByteBuffer.allocateDirect(POOL_BYTES);
        var random = new byte[FILL_BYTES];
        new Random(1).nextBytes(random);
        while (pool.hasRemaining()) {
            pool.put(random);
        }
        var header = ByteBuffer.allocateDirect(Integer.BYTES).putInt(0, batchBytes);
        var acks = ByteBuffer.allocateDirect(BaselineServer.ACK_BYTES * maxOutstanding);
        var batchesInPool = POOL_BYTES / batchBytes;
        return batches -> {
            var completed = 0L;
            var ackBytes = 0L;
            for (var sent = 0L; completed < batches; ) {
                if (sent < batches && sent - completed < maxOutstanding) {
                    var body = pool.slice((int) (sent % batchesInPool) * batchBytes, batchBytes);
                    var buffers = new ByteBuffer[] {header.clear(), body};
                    while (body.hasRemaining()) {
                        socket.write(buffers);
                    }
                    sent++;
                } else {
                    ackBytes += Math.max(0, socket.read(acks.clear()));
                    completed = ackBytes / BaselineServer.ACK_BYTES;
                }
            }
        };
    }

    private Workload fetchWorkload() {
        var request = ByteBuffer.allocateDirect(Integer.BYTES).putInt(0, batchBytes);
        var discardBuffer = ByteBuffer.allocateDirect(batchBytes);
        return batches -> {
            var requested = 0L;
            for (var completed = 0L; completed < batches; completed++) {
                for (; requested < batches && requested - completed < maxOutstanding; requested++) {
                    BaselineServer.writeFully(socket, request.clear());
                }
                BaselineServer.readFully(socket, discardBuffer.clear());
            }
        };
    }

    private void sendMode(int mode) throws IOException {
        BaselineServer.writeFully(socket, ByteBuffer.allocateDirect(Integer.BYTES).putInt(0, mode));
    }
}

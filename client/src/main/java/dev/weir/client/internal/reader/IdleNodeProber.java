// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.Reader;
import dev.weir.client.internal.connection.NodeConnections;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import java.util.Collection;
import java.util.concurrent.TimeUnit;

/// Sends a liveness probe to nodes whose fetch streams have been idle for 250 ms. An idle [Reader]
/// sends no requests, so without probes it could not detect an unreachable host within a second.
///
/// Not thread-safe: used by the polling thread. Probe responses arrive on a network thread.
final class IdleNodeProber {

    /// How often an idle reader must call [#check].
    static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long IDLE_NS = TimeUnit.MILLISECONDS.toNanos(250);

    /// The deadline of a probe. After a timeout, [NodeConnections#probeAsync] takes about as long
    /// again to confirm the failure.
    private static final long PROBE_TIMEOUT_MS = 250;

    private final NodeConnections nodes;

    IdleNodeProber(NodeConnections nodes) {
        this.nodes = nodes;
    }

    /// Probes the node of each idle stream. At most one probe per stream is in flight.
    void check(Collection<FetchStreamCall> streams, long nowNs) {
        for (var stream : streams) {
            if (nowNs - stream.lastReceivedNs() > IDLE_NS && stream.tryBeginProbe()) {
                probe(stream);
            }
        }
    }

    private void probe(FetchStreamCall stream) {
        MetadataServiceGrpc.newStub(nodes.channel(stream.node()))
                .withDeadlineAfter(PROBE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .getServerInfo(
                        GetServerInfoRequest.getDefaultInstance(),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(GetServerInfoResponse response) {
                                // Any response shows that the node is alive; its content is
                                // irrelevant.
                            }

                            @Override
                            public void onError(Throwable failure) {
                                if (Status.fromThrowable(failure).getCode()
                                        == Status.Code.DEADLINE_EXCEEDED) {
                                    nodes.probeAsync(stream.node());
                                }
                                stream.endProbe();
                            }

                            @Override
                            public void onCompleted() {
                                stream.endProbe();
                            }
                        });
    }
}

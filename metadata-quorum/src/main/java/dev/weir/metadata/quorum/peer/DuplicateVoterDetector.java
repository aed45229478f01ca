// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.quorum.peer.VoterStatusClient.Outcome;
import dev.weir.metadata.v1.VoterStatusRequest;

import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Detects a process that has the node id of a running voter but a different metadata directory
/// (ADR 0025).
///
/// Such a process is not a voter. Before it contacts the controller, it calls the voter that has
/// its node id once per second. A response shows that it is a duplicate rather than a replacement,
/// and the call lets the voter report the duplicate too. The process keeps running, because it may
/// be a replacement that was started before the old voter was stopped.
///
/// The duplicate keeps running, because it may be a replacement that was started early.
///
/// Thread-safe.
public final class DuplicateVoterDetector implements AutoCloseable {

    /// How long a voter reports a duplicate after its last call.
    private static final long REPORT_TTL_NS = TimeUnit.SECONDS.toNanos(15);

    private record Call(String host, long timeNs) {}

    private final String self;
    private final VoterConnections connections;
    private volatile @Nullable VoterStatusClient caller;
    private volatile @Nullable String originalAddress;
    private volatile @Nullable Call lastCall;
    private volatile boolean isUnchecked;

    DuplicateVoterDetector(String self, VoterConnections connections) {
        this.connections = connections;
        this.self = self;
    }

    /// Calls `voter`, which has this process's node id, until this process is a voter itself. Call
    /// at most once. Does not block.
    public void watch(String voter, String address, BooleanSupplier isVoter) {
        var request = VoterStatusRequest.newBuilder().setCaller(self).setTarget(voter).build();
        var started =
                new VoterStatusClient(
                        connections,
                        address,
                        client -> {
                            boolean isAdded = isVoter.getAsBoolean();
                            originalAddress =
                                    !isAdded && responds(client, request) ? address : null;
                            isUnchecked = false;
                            return isAdded ? Outcome.SETTLED : Outcome.UNSETTLED;
                        });
        caller = started;
        isUnchecked = true;
        started.start();
    }

    private static boolean responds(VoterStatusClient client, VoterStatusRequest request) {
        try {
            var _ = client.call(request);
            return true;
        } catch (StatusRuntimeException _) {
            return false;
        }
    }

    /// Records a call to this voter if it came from a duplicate.
    void onCalled(String name, @Nullable SocketAddress from) {
        if (!name.equals(self) && name.startsWith(VoterAdmissionMessages.nodeId(self) + "-")) {
            var host = from instanceof InetSocketAddress inet ? inet.getHostString() : "unknown";
            lastCall = new Call(host, System.nanoTime());
        }
    }

    /// Returns the host of a running duplicate of this voter.
    public Optional<String> duplicateHost() {
        return Optional.ofNullable(lastCall)
                .filter(call -> System.nanoTime() - call.timeNs() < REPORT_TTL_NS)
                .map(Call::host);
    }

    /// Returns whether this process is a duplicate, or the first call has not ended yet.
    public boolean mayBeDuplicate() {
        return isUnchecked || originalAddress != null;
    }

    /// Returns a line for an operator if this process is the duplicate of a running voter.
    public Optional<String> blocker() {
        return Optional.ofNullable(originalAddress)
                .map(address -> VoterAdmissionMessages.duplicate(self, address));
    }

    @Override
    public void close() {
        Optional.ofNullable(caller).ifPresent(VoterStatusClient::close);
    }
}

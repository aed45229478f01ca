// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/// Replicates the leader's log to one follower, and waits while it has nothing to send. The
/// appender of Ratis 3.3.0 runs in a busy loop if the follower is unreachable, or responds to
/// heartbeats but not to entries (ADR 0005).
final class WaitingLogAppender extends GrpcLogAppender {
    /// The longest wait while entries are held back until the follower acknowledges earlier ones.
    /// Ratis loses the signal of an acknowledgement that arrives just before the wait begins.
    private static final long MAX_ACKNOWLEDGEMENT_WAIT_MS = 50;

    private final GrpcServicesImpl transport;

    WaitingLogAppender(
            RaftServer.Division server,
            LeaderState state,
            FollowerInfo follower,
            GrpcServicesImpl transport) {
        this.transport = transport;
        super(server, state, follower);
    }

    /// Returns the transport itself, because Ratis would cast the proxy of [GatedRaftTransport].
    @Override
    public GrpcServicesImpl getServerRpc() {
        return transport;
    }

    /// Ratis also returns true while it has no stream to the follower, but opens one only when it
    /// has something to send. It then loops without waiting until the next heartbeat is due.
    @Override
    public boolean shouldSendAppendEntries() {
        return hasAppendEntries() || isHeartbeatDue();
    }

    /// While too many requests are unacknowledged, Ratis sends a heartbeat in place of the next
    /// entries. Each response makes it try again, up to 1,000 times per second.
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(
            long callId, boolean isHeartbeat) throws RaftLogIOException {
        return isHeartbeat && hasPendingDataRequests() && !isHeartbeatDue()
                ? null
                : super.newAppendEntriesRequest(callId, isHeartbeat);
    }

    @Override
    public long getWaitTimeMs() {
        long waitMs = super.getWaitTimeMs();
        return hasPendingDataRequests() && hasAppendEntries()
                ? Math.min(waitMs, MAX_ACKNOWLEDGEMENT_WAIT_MS)
                : waitMs;
    }

    private boolean isHeartbeatDue() {
        return getHeartbeatWaitTimeMs() <= 0;
    }
}

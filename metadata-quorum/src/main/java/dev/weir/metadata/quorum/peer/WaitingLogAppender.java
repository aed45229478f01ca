// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/// Replicates the Raft leader's log to one follower. It extends the log appender of Apache Ratis
/// 3.3.0, the Raft library, to fix two problems (ADR 0005):
///
/// - Ratis runs in a busy loop if the follower is unreachable, or responds to heartbeats but not to
///   entries. This class waits until it has something to send.
/// - Ratis sometimes waits for the next heartbeat although the follower lacks entries, for example
///   after a stream has failed. This can delay a commit for so long that the leader is considered
///   stalled. This class retries sooner.
final class WaitingLogAppender extends GrpcLogAppender {
    /// The longest wait while the follower has not acknowledged the whole log. Ratis does not wake
    /// the appender when a stream fails.
    private static final long RETRY_MS = 250;

    private final GrpcServicesImpl transport;
    private final AppenderSignal signal = new AppenderSignal();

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
        return isFollowerBehind() ? Math.min(waitMs, RETRY_MS) : waitMs;
    }

    /// If a stream fails, Ratis still counts its entries as sent. Only the response to a heartbeat
    /// reveals that the follower lacks them, so that heartbeat is sent early.
    @Override
    public long getHeartbeatWaitTimeMs() {
        long waitMs = super.getHeartbeatWaitTimeMs();
        return isFollowerBehind() && !hasPendingDataRequests() && !hasAppendEntries()
                ? Math.min(waitMs, RETRY_MS - getFollower().getLastRpcSendTime().elapsedTimeMs())
                : waitMs;
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
        return signal;
    }

    private boolean isFollowerBehind() {
        return getFollower().getMatchIndex() < getRaftLog().getNextIndex() - 1;
    }

    private boolean isHeartbeatDue() {
        return getHeartbeatWaitTimeMs() <= 0;
    }
}

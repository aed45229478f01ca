// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.catalog.LeadershipQueries.Verdict;
import dev.weir.broker.service.catalog.QuorumProgressService.Report;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.quorum.QuorumStatus;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/// Confirms that this node was still the leader of a partition when a request arrived. The local
/// metadata alone cannot prove this: a node that was disconnected or paused may have missed the
/// election of a new leader.
///
/// This class therefore asks other nodes how recent their metadata is, and waits until the local
/// metadata has caught up. It then checks that the partition's leader epoch is unchanged.
/// [LeadershipQueries] decides which nodes must respond. Nothing is written to the metadata log.
///
/// The same queries serve as a read barrier for other metadata; see [#confirmMetadata].
///
/// A replaced leader lacks its successor's records, and so could return two false errors, each of
/// which needs this confirmation. It could report a consumer's committed offset as out of range,
/// and the consumer would reset its position. It could also report a gap in a producer's sequence
/// numbers. The producer might then resend its batches under a new producer epoch, which stores
/// them twice.
///
/// A partition's only replica needs no confirmation, because a successor would first have to copy
/// the log from it. The exception is the unclean election of a replica that was added meanwhile,
/// which loses the records in any case.
///
/// `OffsetForLeaderEpoch`, which asks where an epoch ends, needs no confirmation either. A replaced
/// leader rejects a client that knows a newer epoch. Any other client asks only about epochs that
/// this leader knows, and the leader has all records of those epochs.
///
/// Thread-safe; never blocks. All state is confined to one executor.
public final class LeadershipConfirmer {

    private static final Logger LOG = LoggerFactory.getLogger(LeadershipConfirmer.class);

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

    /// Further requests are not confirmed, and their clients retry.
    private static final int MAX_PENDING = HeapScale.of(10_000);

    /// @param partition null to confirm all metadata
    private record Request(
            @Nullable TopicIdPartition partition,
            int leaderEpoch,
            long receivedNs,
            CompletableFuture<Boolean> result) {}

    private final int nodeId;
    private final MetadataSource metadata;
    private final QuorumProgressService.Peers peers;
    private final Executor executor;
    private final LeadershipQueries queries = new LeadershipQueries();
    private final List<Request> pending = new ArrayList<>();

    /// @param executor runs one task at a time, and never on the submitting thread's stack
    public LeadershipConfirmer(
            int nodeId,
            MetadataSource metadata,
            QuorumProgressService.Peers peers,
            Executor executor) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.peers = peers;
        this.executor = executor;
    }

    /// Implements [dev.weir.replica.ReplicaLinks#confirmLeadership].
    public CompletableFuture<Boolean> confirm(
            TopicIdPartition partition, int leaderEpoch, OptionalLong receivedNs) {
        return submit(partition, leaderEpoch, receivedNs.orElseGet(System::nanoTime));
    }

    /// Waits until the local metadata has every change that was committed before this call.
    ///
    /// @return false if the controller and a majority of the voters have not confirmed that
    public CompletableFuture<Boolean> confirmMetadata() {
        return submit(null, 0, System.nanoTime());
    }

    private CompletableFuture<Boolean> submit(
            @Nullable TopicIdPartition partition, int leaderEpoch, long receivedNs) {
        var result = new CompletableFuture<Boolean>();
        var request = new Request(partition, leaderEpoch, receivedNs, result);
        try {
            executor.execute(() -> advance(List.of(request)));
        } catch (RejectedExecutionException _) {
            result.complete(false);
        }
        return result;
    }

    /// Completes the requests that can be decided, and starts the queries that the others need.
    private void advance(List<Request> requests) {
        var voters = voters();
        var topics = metadata.image().topics();
        for (var request : requests) {
            var replicas = List.<Integer>of();
            var partition = request.partition();
            if (partition != null) {
                var state = topics.partition(partition).orElse(null);
                if (state == null || state.leaderEpoch() != request.leaderEpoch()) {
                    request.result().complete(false);
                    continue;
                }
                replicas = state.replicas();
            }
            var verdict = queries.verdict(request.receivedNs(), replicas, voters);
            if (verdict == Verdict.PENDING && pending.size() < MAX_PENDING) {
                pending.add(request);
                queries.start(request.receivedNs(), replicas, voters, System.nanoTime())
                        .forEach(this::query);
            } else {
                request.result().complete(verdict == Verdict.CURRENT);
            }
        }
    }

    private List<Integer> voters() {
        try {
            return metadata.status().voters().stream()
                    .map(QuorumStatus.VoterStatus::nodeId)
                    .toList();
        } catch (RuntimeException e) {
            LOG.debug("Cannot read the voters; only the replicas can confirm a leader", e);
            return List.of();
        }
    }

    private void query(int target) {
        // Composing also turns an exception at the start of the query into a failed result.
        var _ =
                CompletableFuture.completedFuture(target)
                        .thenCompose(
                                id ->
                                        id == LeadershipQueries.CONTROLLER
                                                ? queryController()
                                                : queryNode(id))
                        .orTimeout(QUERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .exceptionally(_ -> OptionalLong.empty())
                        .thenAcceptAsync(term -> onResult(target, term), executor);
    }

    private void onResult(int target, OptionalLong term) {
        queries.onResult(target, term);
        var requests = List.copyOf(pending);
        pending.clear();
        advance(requests);
    }

    /// Returns a node's term, once the local metadata is as new as that node's.
    private CompletionStage<OptionalLong> queryNode(int target) {
        if (target == nodeId) {
            return CompletableFuture.completedFuture(OptionalLong.of(metadata.status().term()));
        }
        return peers.query(target, RequestContext.ofNode(nodeId)).thenCompose(this::catchUp);
    }

    private CompletionStage<OptionalLong> catchUp(Optional<Report> response) {
        // A node that has restarted and has no metadata yet does not know what it led before.
        var report = response.filter(each -> each.metadataOffset() > 0).orElse(null);
        return report == null
                ? CompletableFuture.completedFuture(OptionalLong.empty())
                : metadata.imageAtLeast(report.metadataOffset())
                        .thenApply(_ -> OptionalLong.of(report.term()));
    }

    /// Returns a lower bound of the controller's term, once the local metadata is as new as the
    /// controller's. Any command that changes nothing would do.
    private CompletionStage<OptionalLong> queryController() {
        var before = metadata.image();
        return metadata.gateway()
                .submit(new ControllerCommand.GetRegistration(nodeId), QUERY_TIMEOUT)
                .thenApply(
                        outcome ->
                                outcome instanceof CommandOutcome.Committed(_, long offset)
                                                && before.offset() <= offset
                                                && offset <= metadata.image().offset()
                                        ? OptionalLong.of(before.activation().term())
                                        : OptionalLong.empty());
    }
}

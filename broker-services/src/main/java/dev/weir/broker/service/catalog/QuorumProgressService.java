// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.quorum.QuorumStatus.Progress;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Reports how far each voter and observer has replicated the metadata log.
///
/// Only the quorum leader has the voters' progress, and each observer (a broker that does not vote)
/// has only its own, so both are queried. Stateless and thread-safe; never blocks.
///
/// @param peers queries other nodes
public record QuorumProgressService(MetadataSource metadata, AccessControl access, Peers peers) {

    /// One node's local view.
    ///
    /// @param commitIndex the last index known to be committed, inclusive
    /// @param appliedIndex the last index applied, inclusive
    /// @param metadataOffset the index of the last entry that changed the metadata image
    /// @param voters empty unless the node is the leader
    public record Report(
            long term,
            long commitIndex,
            long appliedIndex,
            long metadataOffset,
            List<Progress> voters) {}

    /// The state of the quorum.
    ///
    /// @param status this node's view
    /// @param leader the report of the leader according to `status`; empty if there is no leader or
    ///   it did not respond
    /// @param observerIds all registered observers, in ascending order
    /// @param progress the progress of the voters and observers for which it is known; empty
    ///   without `leader`
    public record Description(
            QuorumStatus status,
            Optional<Report> leader,
            List<Integer> observerIds,
            List<Progress> progress) {

        /// Returns the progress of a voter or observer, if it is known.
        public Optional<Progress> progressOf(int nodeId) {
            return progress.stream().filter(each -> each.nodeId() == nodeId).findFirst();
        }
    }

    /// Requests the local view of another node.
    @FunctionalInterface
    public interface Peers {

        /// Completes with an empty result if the node does not respond in time.
        CompletableFuture<Optional<Report>> query(int nodeId, RequestContext caller);
    }

    /// Describes the quorum. A request forwarded by another node is served from local state only.
    ///
    /// @throws dev.weir.broker.foundation.error.ApiException if the caller may not describe the
    ///   cluster
    public CompletionStage<Description> describe(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var status = metadata.status();
        if (caller.isForwarded()) {
            var report = localReport();
            return CompletableFuture.completedStage(
                    new Description(
                            status,
                            Optional.of(report).filter(QuorumProgressService::isFromLeader),
                            List.of(),
                            report.voters()));
        }
        var observers = new TreeMap<Integer, CompletableFuture<Optional<Report>>>();
        for (var broker : metadata.image().brokers().all()) {
            if (status.voters().stream().noneMatch(voter -> voter.nodeId() == broker.nodeId())) {
                observers.put(broker.nodeId(), queryObserver(broker, status, caller));
            }
        }
        // The leader is queried last, so that no observer appears to be ahead of it.
        return CompletableFuture.allOf(observers.values().toArray(CompletableFuture<?>[]::new))
                .thenCompose(_ -> queryLeader(status, caller))
                .thenApply(leader -> combine(status, leader, observers));
    }

    private CompletableFuture<Optional<Report>> queryObserver(
            BrokerState broker, QuorumStatus status, RequestContext caller) {
        return broker.isFenced()
                ? CompletableFuture.completedFuture(Optional.empty())
                : query(broker.nodeId(), status, caller);
    }

    private CompletableFuture<Optional<Report>> queryLeader(
            QuorumStatus status, RequestContext caller) {
        return status.leaderId().isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : query(status.leaderId().getAsInt(), status, caller)
                        .thenApply(report -> report.filter(QuorumProgressService::isFromLeader));
    }

    private CompletableFuture<Optional<Report>> query(
            int nodeId, QuorumStatus status, RequestContext caller) {
        return nodeId == status.nodeId()
                ? CompletableFuture.completedFuture(Optional.of(localReport()))
                : peers.query(nodeId, caller);
    }

    private Report localReport() {
        var status = metadata.status();
        return new Report(
                status.term(),
                status.commitIndex(),
                status.appliedIndex(),
                status.metadataOffset(),
                metadata.voterProgress());
    }

    private static boolean isFromLeader(Report report) {
        return !report.voters().isEmpty();
    }

    private static Description combine(
            QuorumStatus status,
            Optional<Report> leader,
            SortedMap<Integer, CompletableFuture<Optional<Report>>> observers) {
        var progress = new ArrayList<Progress>();
        if (leader.isPresent()) {
            progress.addAll(leader.get().voters());
            for (var observer : observers.entrySet()) {
                var matchIndex =
                        observer.getValue().join().map(own -> matchIndex(own, leader.get()));
                matchIndex.ifPresent(
                        index -> progress.add(new Progress(observer.getKey(), index, 0)));
            }
        }
        return new Description(
                status, leader, List.copyOf(observers.keySet()), List.copyOf(progress));
    }

    /// Observers receive only the entries that change the metadata image, not Raft's internal
    /// entries. An observer with the leader's image therefore lacks nothing that the leader
    /// applied.
    private static long matchIndex(Report observer, Report leader) {
        return observer.metadataOffset() >= leader.metadataOffset()
                ? Math.max(leader.appliedIndex(), leader.metadataOffset())
                : observer.metadataOffset();
    }
}

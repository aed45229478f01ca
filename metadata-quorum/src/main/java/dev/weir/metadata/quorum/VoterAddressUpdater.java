// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.common.Endpoint;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;
import dev.weir.metadata.quorum.peer.VoterProbe;

import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Records a voter's new address in the Raft configuration, like `UpdateVoter` in KIP-853 (ADR
/// 0032). It is active only while this node is the quorum leader.
///
/// Voters announce their own address, taken from their `quorum.voters` setting, in the status RPCs
/// that they exchange. The leader records a newly announced address only if the voter responds
/// there and no longer responds at its old address.
///
/// A copy of a voter's disk whose entry in `quorum.voters` was edited cannot be told from a voter
/// that has moved. It can therefore replace the voter while the original is down.
///
/// Thread-safe.
final class VoterAddressUpdater {
    private static final Logger LOG = LoggerFactory.getLogger(VoterAddressUpdater.class);

    /// The time without a response after which the gate checks on a follower.
    private static final long SILENT_MS = 3_000;

    private static final long CHANGE_TIMEOUT_MS = 30_000;

    private final RatisMetadataLog log;
    private final VoterAdmissionGate gate;
    private final AtomicBoolean isUpdating = new AtomicBoolean();
    private final ProbeBackoff ownProbes = new ProbeBackoff();

    VoterAddressUpdater(RatisMetadataLog log, VoterAdmissionGate gate) {
        this.log = log;
        this.gate = gate;
    }

    /// Starts an update if one is due. Call it periodically. Does not block.
    void check() {
        try {
            if (!log.isLeader()) {
                return;
            }
            log.liveVoters().contacts().stream()
                    .filter(contact -> contact.elapsedMs() > SILENT_MS)
                    .forEach(contact -> gate.onSilent(contact.peerId().toString()));
            boolean isDue =
                    log.voters().stream()
                            .anyMatch(
                                    voter ->
                                            voter.getPriority() != 0
                                                    || newAddress(voter).isPresent());
            if (isDue && isUpdating.compareAndSet(false, true)) {
                var _ = Thread.ofVirtual().name("weir-voter-address").start(this::updateSafely);
            }
        } catch (RuntimeException e) {
            LOG.debug("Failed to read the state of a Raft server that is closing", e);
        }
    }

    /// Returns the address that a voter claims, if it differs from the recorded one.
    private Optional<String> newAddress(RaftPeer voter) {
        var id = voter.getId().toString();
        var addresses = gate.addresses();
        return (voter.getId().equals(log.peerId())
                        ? addresses.configured(id).filter(_ -> ownProbes.isDue(nowMs()))
                        : addresses.announced(id))
                .filter(address -> !address.equals(voter.getAddress()))
                // The entry of a cluster's first node may be left over from before it had peers.
                .filter(address -> !isLoopback(address) || isLoopback(voter.getAddress()));
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private static boolean isLoopback(String address) {
        return Endpoint.parse(address).isLoopback();
    }

    private void updateSafely() {
        try {
            update();
        } catch (ExecutionException | TimeoutException | RuntimeException e) {
            LOG.debug("Failed to record the address of a voter; the next check retries", e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            isUpdating.set(false);
        }
    }

    /// Ratis ignores a configuration change that affects only addresses, but accepts one that also
    /// affects a priority. The leader therefore raises its own priority, which causes no election,
    /// and then resets it. The next leader does the latter if this one fails in between.
    private void update() throws ExecutionException, InterruptedException, TimeoutException {
        var current = List.copyOf(log.voters());
        var verified = new HashMap<RaftPeer, String>();
        for (var voter : current) {
            newAddress(voter)
                    .filter(address -> isVerified(voter, address))
                    .ifPresent(address -> verified.put(voter, address));
        }
        if (!verified.isEmpty() && setVoters(current, verified, hasPriorities(current) ? 0 : 1)) {
            verified.forEach(
                    (voter, address) ->
                            LOG.info(
                                    "Changed the address of voter {} from {} to {}",
                                    RaftPeerIds.nodeId(voter.getId()),
                                    voter.getAddress(),
                                    address));
        }
        var updated = List.copyOf(log.voters());
        if (hasPriorities(updated)) {
            var _ = setVoters(updated, Map.of(), 0);
        }
    }

    private static boolean hasPriorities(List<RaftPeer> voters) {
        return voters.stream().anyMatch(voter -> voter.getPriority() != 0);
    }

    private boolean isVerified(RaftPeer voter, String address) {
        var id = voter.getId().toString();
        if (voter.getId().equals(log.peerId())) {
            boolean isRunning = isRunning(id, address);
            if (!isRunning && ownProbes.onFailure(nowMs())) {
                LOG.warn(
                        "This voter does not respond at {}, its address in quorum.voters, so the"
                            + " quorum keeps using {}. Correct quorum.voters if it is outdated.",
                        address,
                        voter.getAddress());
            }
            return isRunning;
        }
        var inUse = gate.addresses().inUse(id, voter.getAddress());
        if (inUse.equals(address) || (!isRunning(id, inUse) && isRunning(id, address))) {
            return true;
        }
        gate.addresses().dismiss(id, address);
        return false;
    }

    private boolean isRunning(String voter, String address) {
        return VoterProbe.isRunning(gate.connections(), voter, address);
    }

    private boolean setVoters(
            List<RaftPeer> current, Map<RaftPeer, String> addresses, int leaderPriority)
            throws ExecutionException, InterruptedException, TimeoutException {
        var next =
                current.stream()
                        .map(
                                voter ->
                                        RaftPeer.newBuilder(voter)
                                                .setAddress(
                                                        addresses.getOrDefault(
                                                                voter, voter.getAddress()))
                                                .setPriority(
                                                        voter.getId().equals(log.peerId())
                                                                ? leaderPriority
                                                                : 0)
                                                .build())
                        .toList();
        return log.setVoters(current, next)
                .get(CHANGE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .isSuccess();
    }
}

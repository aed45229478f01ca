// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/// Tracks the address that this node uses to reach each other voter of the metadata quorum (ADR
/// 0032).
///
/// This node switches to another address for a voter only if calls to the current address fail and
/// the voter responds at the other address. Candidates come from the `quorum.voters` setting and
/// the Raft configuration.
///
/// Voters also announce their own addresses, but an announcement could come from a second process
/// with a copy of the voter's identity. An announced address is therefore used only after the
/// quorum leader has recorded it in the Raft configuration.
///
/// Voters are identified by Raft peer id, and addresses have the form `host:port`. Thread-safe.
public final class VoterAddressBook {
    private static final Logger LOG = LoggerFactory.getLogger(VoterAddressBook.class);

    private final VoterConnections connections;
    private final Map<String, String> inUse = new ConcurrentHashMap<>();
    private final Map<String, String> announced = new ConcurrentHashMap<>();
    private volatile Map<Integer, String> configured = Map.of();
    private volatile BiConsumer<String, String> changeListener = (_, _) -> {};

    VoterAddressBook(VoterConnections connections) {
        this.connections = connections;
    }

    /// Sets the addresses from `quorum.voters`, by node id. Call it before the Raft server starts.
    public void configure(Map<Integer, String> addresses) {
        configured = Map.copyOf(addresses);
    }

    /// Sets the listener that receives a voter and its new address in use. It must not block.
    void setChangeListener(BiConsumer<String, String> listener) {
        changeListener = listener;
    }

    /// Returns the address that `quorum.voters` lists for the voter's node.
    public Optional<String> configured(String voter) {
        return Optional.ofNullable(configured.get(VoterAdmissionMessages.nodeId(voter)));
    }

    /// Returns the address at which the voter is called, or `fallback` if Ratis does not know it.
    public String inUse(String voter, String fallback) {
        return inUse.getOrDefault(voter, fallback);
    }

    /// Returns whether a voter with this node id is called at the given address.
    ///
    /// @param host a host name or IP address; an IPv6 address may be in brackets
    boolean isCalledAt(int nodeId, String host, int port) {
        var address = withoutBrackets(host + ":" + port);
        return inUse.entrySet().stream()
                .anyMatch(
                        voter ->
                                VoterConnections.isPeerIdOf(nodeId, voter.getKey())
                                        && withoutBrackets(voter.getValue())
                                                .equalsIgnoreCase(address));
    }

    private static String withoutBrackets(String address) {
        return address.replace("[", "").replace("]", "");
    }

    /// Notes an address that is being passed to Ratis, which keeps the first one for each voter.
    ///
    /// @param isJoining whether the voter is not a member yet. It may have been one before, at
    ///   another address.
    void onPeer(String voter, String address, boolean isJoining) {
        var before = inUse.putIfAbsent(voter, address);
        if (isJoining && before != null && !before.equals(address)) {
            use(voter, address);
        }
    }

    /// Looks for a voter that does not respond at `failed`, and switches to the address at which it
    /// does. Blocks for a few seconds per other address.
    ///
    /// @param recorded the voter's addresses in Raft configurations
    /// @return whether the address in use has changed
    boolean switchAddress(String voter, String failed, List<String> recorded) {
        var others = new LinkedHashSet<>(recorded);
        configured(voter).ifPresent(others::add);
        others.remove(failed);
        for (var address : others) {
            if (VoterProbe.isRunning(connections, voter, address)) {
                LOG.info(
                        "Voter {} responds at {} instead of {}",
                        VoterAdmissionMessages.nodeId(voter),
                        address,
                        failed);
                use(voter, address);
                return true;
            }
        }
        return false;
    }

    private void use(String voter, String address) {
        inUse.put(voter, address);
        changeListener.accept(voter, address);
    }

    /// Notes the address that a caller claims for itself. Unknown callers are ignored, which bounds
    /// the number of entries.
    void onAnnounced(String voter, String address) {
        if (!address.isEmpty() && inUse.containsKey(voter)) {
            announced.put(voter, address);
        }
    }

    /// Returns the address that a voter last claimed for itself, which is not verified.
    public Optional<String> announced(String voter) {
        return Optional.ofNullable(announced.get(voter));
    }

    /// Forgets an announcement until the voter repeats it.
    public void dismiss(String voter, String address) {
        announced.remove(voter, address);
    }
}

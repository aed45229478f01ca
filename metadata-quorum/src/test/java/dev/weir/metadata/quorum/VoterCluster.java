// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.record.QuorumVoter;
import dev.weir.testkit.FreePorts;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// A quorum of voters in the test's process, each with its own directory and port.
final class VoterCluster implements AutoCloseable {

    private final Path directory;
    private final QuorumConfig.Tuning tuning;
    private final UUID clusterId = UUID.randomUUID();
    private final Map<Integer, QuorumVoter> voters = new TreeMap<>();
    private final Map<Integer, QuorumTestNode> running = new TreeMap<>();
    private final List<QuorumConfig.Voter> configured = new ArrayList<>();

    VoterCluster(Path directory, QuorumConfig.Tuning tuning) {
        this.directory = directory;
        this.tuning = tuning;
    }

    /// Formats nodes 1 to `count`, lists all of them as voters, and starts them.
    VoterCluster startAll(int count) {
        for (var nodeId = 1; nodeId <= count; nodeId++) {
            addToConfig(format(nodeId));
        }
        for (var nodeId = 1; nodeId <= count; nodeId++) {
            start(nodeId);
        }
        return this;
    }

    /// Formats a node's directory with a new directory ID. A node that existed before keeps its
    /// port.
    QuorumVoter format(int nodeId) {
        var identity = MetadataQuorum.format(directory(nodeId), clusterId, nodeId);
        var before = voters.get(nodeId);
        var port = before == null ? FreePorts.next() : before.endpoint().port();
        var voter =
                new QuorumVoter(nodeId, identity.directoryId(), new Endpoint("127.0.0.1", port));
        voters.put(nodeId, voter);
        return voter;
    }

    /// Adds `voter` to the configured voters of every node that starts from now on.
    void addToConfig(QuorumVoter voter) {
        configured.add(
                new QuorumConfig.Voter(
                        voter.nodeId(),
                        voter.directoryId(),
                        voter.endpoint().host(),
                        voter.endpoint().port()));
    }

    /// Gives a stopped voter a new port, without changing the configured voters.
    void changePort(int nodeId) {
        voters.put(
                nodeId,
                new QuorumVoter(
                        nodeId,
                        voter(nodeId).directoryId(),
                        new Endpoint("127.0.0.1", FreePorts.next())));
    }

    /// Starts a node whose configured voters have the current addresses of `updated`.
    QuorumTestNode startWithAddressesOf(int nodeId, Integer... updated) {
        var listed =
                configured.stream()
                        .map(
                                each ->
                                        List.of(updated).contains(each.nodeId())
                                                ? new QuorumConfig.Voter(
                                                        each.nodeId(),
                                                        each.directoryId(),
                                                        each.host(),
                                                        voter(each.nodeId()).endpoint().port())
                                                : each)
                        .toList();
        var node =
                QuorumTestNode.startWithoutController(
                        QuorumConfigFixtures.with(listed, config(nodeId)));
        running.put(nodeId, node);
        return node;
    }

    QuorumVoter voter(int nodeId) {
        var voter = voters.get(nodeId);
        assertThat(voter).isNotNull();
        return voter;
    }

    String peerId(int nodeId) {
        return nodeId + "-" + voter(nodeId).directoryId();
    }

    /// Returns the leader's thread that replicates to a follower.
    Thread appenderThread(int nodeId) {
        var name = "->" + peerId(nodeId);
        return Thread.getAllStackTraces().keySet().stream()
                .filter(each -> each.getName().contains(name))
                .filter(each -> each.getName().endsWith("LogAppenderDaemon"))
                .findFirst()
                .orElseThrow();
    }

    QuorumConfig config(int nodeId) {
        var port = voter(nodeId).endpoint().port();
        var singleVoter =
                QuorumConfigFixtures.singleVoter(
                        directory(nodeId), nodeId, port, new SimpleMeterRegistry());
        return QuorumConfigFixtures.with(
                tuning, QuorumConfigFixtures.with(configured, singleVoter));
    }

    QuorumTestNode start(int nodeId) {
        return start(nodeId, tuning);
    }

    /// Starts a node with other settings than the rest of the cluster.
    QuorumTestNode start(int nodeId, QuorumConfig.Tuning own) {
        var node =
                QuorumTestNode.startWithoutController(
                        QuorumConfigFixtures.with(own, config(nodeId)));
        running.put(nodeId, node);
        return node;
    }

    void stop(int nodeId) {
        var node = running.remove(nodeId);
        if (node != null) {
            node.close();
        }
    }

    /// Deletes the node's directory, as if its disk were lost.
    void wipe(int nodeId) throws IOException {
        try (var files = Files.walk(directory(nodeId))) {
            for (var file : files.toList().reversed()) {
                Files.delete(file);
            }
        }
    }

    Map<Integer, QuorumTestNode> running() {
        return running;
    }

    /// Waits for an active controller and returns its node.
    QuorumTestNode leader() {
        var found = new ArrayList<QuorumTestNode>();
        await("a controller is active")
                .until(
                        () ->
                                running.values().stream()
                                        .filter(node -> node.quorum().status().isActiveController())
                                        .findFirst()
                                        .map(found::add)
                                        .isPresent());
        return found.getFirst();
    }

    /// Submits `command` to the current leader until it is committed or rejected. The command may
    /// be applied twice.
    CommandOutcome decide(ControllerCommand command) {
        return await("a decision")
                .atMost(Duration.ofMinutes(5))
                .until(
                        () -> leader().submit(command),
                        outcome ->
                                !(outcome instanceof CommandOutcome.NotController
                                        || outcome instanceof CommandOutcome.Unknown));
    }

    /// Commits a configuration change that [#hasApplied] can detect.
    void alter(String value) {
        assertThat(decide(alterCommand(value))).isInstanceOf(CommandOutcome.Committed.class);
    }

    static ControllerCommand alterCommand(String value) {
        return new ControllerCommand.AlterConfigs(
                new ConfigTarget.OfScope(new ConfigScope.Cluster()),
                new TreeMap<>(Map.of("segment.ms", Optional.of("1000" + value))),
                false);
    }

    static boolean hasApplied(QuorumTestNode node, String value) {
        return node.quorum().image().configs().toString().contains("1000" + value);
    }

    Path directory(int nodeId) {
        return directory.resolve("node-" + nodeId);
    }

    @Override
    public void close() {
        running.values().parallelStream().forEach(QuorumTestNode::close);
        assertThat(running.values()).allSatisfy(node -> assertThat(node.halts()).isEmpty());
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.DescribeClusterResponse;
import dev.weir.api.v1.NodeDescription;
import dev.weir.common.feature.FeatureLevels;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// The state of a rolling upgrade, and the step that it needs next. Immutable.
///
/// @param featureLevel the cluster's current feature level
/// @param nodes all registered nodes, in the order of their ids
/// @param binary the version of this command-line tool, which is taken to be the version to install
record UpgradeStatus(int featureLevel, List<Node> nodes, Binary binary) {

    /// A build of Weir.
    ///
    /// @param commit empty if unknown
    record Binary(String version, String commit, int maxLevel) {}

    /// A registered node.
    ///
    /// @param version empty if the node did not respond, like `commit`
    /// @param stopReason why the node cannot be stopped, or a caveat if it can; may be empty
    /// @param stopRisk what one more failure would stop meanwhile; empty if it is not reported
    record Node(
            int id,
            String version,
            String commit,
            int minLevel,
            int maxLevel,
            State state,
            boolean isSafeToStop,
            String stopReason,
            Optional<String> stopRisk) {

        /// Returns whether the node can be stopped, and the cluster could then lose another node.
        boolean hasSpare() {
            return isSafeToStop && stopRisk.filter(String::isEmpty).isPresent();
        }
    }

    /// The availability of a node.
    enum State {
        SERVING,
        UNRESPONSIVE,
        DOWN
    }

    /// The next step of the upgrade.
    sealed interface Step {
        /// The node must be restarted with the new version, as soon as that is safe.
        record Restart(Node node) implements Step {}

        /// All nodes support a higher level than the cluster has.
        record Finalize(int level) implements Step {}

        /// The nodes run different versions, but none of them is known to be older than another.
        record AlignVersions() implements Step {}

        /// Nothing remains to be done.
        record None() implements Step {}
    }

    /// Combines two descriptions of a cluster. A node that is in only one of them has just been
    /// added or removed, and is left out.
    static UpgradeStatus of(
            DescribeClusterResponse cluster, List<NodeDescription> described, Binary binary) {
        var nodes = new ArrayList<Node>();
        for (var broker : cluster.getBrokersList()) {
            described.stream()
                    .filter(node -> node.getNodeId() == broker.getNodeId())
                    .forEach(node -> nodes.add(node(broker, node)));
        }
        return new UpgradeStatus(cluster.getFeatureLevel(), List.copyOf(nodes), binary);
    }

    private static Node node(BrokerDescription broker, NodeDescription node) {
        var info = broker.getInfo();
        return new Node(
                broker.getNodeId(),
                info.getVersion(),
                info.getCommit(),
                broker.getMinFeatureLevel(),
                broker.getMaxFeatureLevel(),
                broker.getFenced()
                        ? State.DOWN
                        : broker.hasInfo() ? State.SERVING : State.UNRESPONSIVE,
                node.getSafeToStop(),
                node.getStopReason(),
                node.hasStopRisk() ? Optional.of(node.getStopRisk()) : Optional.empty());
    }

    /// Returns the level that the upgrade leads to: the highest that any node or this tool
    /// supports.
    int targetLevel() {
        return Math.max(binary.maxLevel, highestNodeLevel());
    }

    /// Returns the highest level that any node supports.
    int highestNodeLevel() {
        return nodes.stream().mapToInt(Node::maxLevel).max().orElse(0);
    }

    /// Returns the nodes that still need the new version.
    List<Node> outdated() {
        return nodes.stream().filter(this::isOutdated).toList();
    }

    private boolean isOutdated(Node node) {
        // Most versions do not add a level. Their upgrade shows once the first node runs them.
        return node.maxLevel < targetLevel()
                || (node.maxLevel == binary.maxLevel
                        && !node.version.isEmpty()
                        && !runsBinary(node)
                        && nodes.stream().anyMatch(this::runsBinary));
    }

    private boolean runsBinary(Node node) {
        return node.version.equals(binary.version) && node.commit.equals(binary.commit);
    }

    /// Returns the next step. Among the outdated nodes, one that is already down comes first, and
    /// then the one that is safest to stop.
    Step nextStep() {
        var next =
                outdated().stream()
                        .min(
                                Comparator.comparing((Node node) -> node.state != State.DOWN)
                                        .thenComparing(node -> !node.isSafeToStop)
                                        .thenComparing(node -> !node.hasSpare()));
        if (next.isPresent()) {
            return new Step.Restart(next.get());
        }
        if (featureLevel < targetLevel()) {
            return new Step.Finalize(targetLevel());
        }
        long versions =
                nodes.stream()
                        .filter(node -> !node.version.isEmpty())
                        .map(node -> List.of(node.version, node.commit))
                        .distinct()
                        .count();
        return versions > 1 ? new Step.AlignVersions() : new Step.None();
    }

    /// Describes what the levels above the current one enable, up to `level`, one line for each.
    List<String> enabledUpTo(int level) {
        return IntStream.rangeClosed(featureLevel + 1, level)
                .mapToObj(each -> "level " + each + " enables " + features(each))
                .toList();
    }

    private static String features(int level) {
        return switch (level) {
            case FeatureLevels.LEVEL_14 ->
                    "acknowledging missed records, keeping replicas that were placed by hand, the"
                        + " bucket's addressing style and encryption, and inferring the draft of"
                        + " JSON schemas";
            default -> "the features that the changelog lists for it";
        };
    }
}

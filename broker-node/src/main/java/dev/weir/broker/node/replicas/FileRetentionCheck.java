// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.replicas;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/// Keeps a starting node from opening its replicas if its configuration file asks for more
/// retention than is in force (ADR 0029). The cluster reads the files only once, so it would
/// otherwise go on deleting records that the operator has just told it to keep.
///
/// A value that an operator has set for the cluster or for a broker overrides the file. With
/// `raise.cluster.retention`, the node sets the cluster's values itself, which is the way out if no
/// node is running. Thread-safe; no method blocks.
///
/// A warning instead of the refusal would not prevent the deletion. `raise.cluster.retention` is
/// off by default, because any joining node could otherwise fill every disk.
public final class FileRetentionCheck {

    private static final Logger LOG = LoggerFactory.getLogger(FileRetentionCheck.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /// The keys that determine how long records or committed offsets are kept.
    private static final List<ConfigKey> KEYS =
            List.of(
                    ConfigKeys.RETENTION_MS,
                    ConfigKeys.RETENTION_BYTES,
                    ConfigKeys.CLEANUP_POLICY,
                    ConfigKeys.DELETE_RETENTION_MS,
                    ConfigKeys.MIN_COMPACTION_LAG_MS,
                    ConfigKeys.OFFSETS_RETENTION_MS);

    private record Shortfall(ConfigKey key, String inFile, String inForce) {

        /// Returns the value that keeps everything that either value keeps.
        String raised() {
            return TopicDefaults.safer(key, inFile, inForce);
        }

        @Override
        public String toString() {
            return "%s is '%s' in the file and '%s' in the cluster"
                    .formatted(key.name(), inFile, inForce);
        }
    }

    private final BrokerConfig config;
    private final ControllerGateway controller;

    public FileRetentionCheck(BrokerConfig config, ControllerGateway controller) {
        this.config = config;
        this.controller = controller;
    }

    /// Returns why the node must not open its replicas, in one line. If the stage completes with no
    /// reason, this node's current image retains as much as the file asks for. It may complete on
    /// the controller's thread.
    ///
    /// @param image at least as new as this process's registration
    CompletionStage<Optional<String>> refusal(ClusterImage image) {
        var shortfalls = shortfalls(image);
        if (shortfalls.isEmpty()) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        return config.get(BrokerConfigKey.RAISE_CLUSTER_RETENTION)
                ? raise(shortfalls)
                : CompletableFuture.completedStage(Optional.of(explain(shortfalls)));
    }

    /// While a founding node has not reported its file, the resolver suspends the default retention
    /// or returns this node's own values, so the files of a new cluster may differ.
    private List<Shortfall> shortfalls(ClusterImage image) {
        var file = config.dynamicDefaults();
        var resolver = new ConfigResolver(image, config.nodeId(), file);
        var shortfalls = new ArrayList<Shortfall>();
        for (var key : KEYS) {
            var inFile = file.get(key.name());
            var inForce = resolver.inherited(key);
            if (inFile == null
                    || inForce.source() == ConfigResolver.Source.CLUSTER
                    || inForce.source() == ConfigResolver.Source.BROKER) {
                continue;
            }
            var shortfall = new Shortfall(key, inFile, inForce.value());
            if (!TopicDefaults.isSame(key, shortfall.raised(), inForce.value())) {
                shortfalls.add(shortfall);
            }
        }
        return shortfalls;
    }

    private CompletionStage<Optional<String>> raise(List<Shortfall> shortfalls) {
        var values = new TreeMap<String, Optional<String>>();
        shortfalls.forEach(each -> values.put(each.key().name(), Optional.of(each.raised())));
        var target = new ControllerCommand.ConfigTarget.OfScope(new ConfigScope.Cluster());
        return controller
                .submit(new ControllerCommand.AlterConfigs(target, values, false), TIMEOUT)
                .thenApply(outcome -> refusalAfter(outcome, shortfalls));
    }

    private static Optional<String> refusalAfter(
            CommandOutcome outcome, List<Shortfall> shortfalls) {
        if (outcome instanceof CommandOutcome.Committed) {
            for (var each : shortfalls) {
                LOG.info(
                        "Raised the cluster's {} from '{}' to '{}'",
                        each.key().name(),
                        each.inForce(),
                        each.raised());
            }
            return Optional.empty();
        }
        var cause =
                outcome instanceof CommandOutcome.Rejected(var rejection, _)
                        ? rejection.message() + "; correct the file"
                        : "the controller did not respond; start a majority of the voters with"
                                + " the same option";
        return Optional.of(
                "cannot raise the cluster's retention (" + describe(shortfalls) + "): " + cause);
    }

    private static String explain(List<Shortfall> shortfalls) {
        var options =
                shortfalls.stream()
                        .map(each -> " --config " + each.key().name() + "=" + each.inFile())
                        .collect(Collectors.joining());
        return ("the configuration asks for more retention than is in force, and a restart does"
                        + " not change topic defaults: %s. Run 'weir cluster config%s', and start"
                        + " this node again. If the cluster is not running, start its nodes with"
                        + " '--override %s=true' instead. To keep the cluster's values, remove"
                        + " these keys from the file")
                .formatted(
                        describe(shortfalls),
                        options,
                        BrokerConfigKey.RAISE_CLUSTER_RETENTION.name());
    }

    private static String describe(List<Shortfall> shortfalls) {
        return shortfalls.stream().map(Shortfall::toString).collect(Collectors.joining("; "));
    }
}

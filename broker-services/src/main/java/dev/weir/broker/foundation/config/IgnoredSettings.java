// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.text.TextEscaper;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/// Finds the configuration keys and environment variables that are valid but have no effect in
/// their situation, such as a TLS timeout on a node without TLS.
///
/// The operator expects an effect, so each one gets a warning. They are not errors, because a
/// feature should be easy to switch off without removing its settings. Warnings omit the values,
/// which may be secret. Thread-safe.
public final class IgnoredSettings {

    /// One ignored setting.
    ///
    /// @param name the key or variable, or a description of its ignored part
    /// @param reason the cause and the remedy
    public record Warning(String name, String reason) {
        /// Returns one line for the operator.
        public String message() {
            return name + " is ignored, because " + reason;
        }
    }

    /// Keys that have no effect while a condition holds.
    record Rule(Predicate<BrokerConfig> condition, String cause, List<BrokerConfigKey<?>> keys) {}

    /// A test requires a decision for each new key whether it belongs here.
    static final List<Rule> RULES =
            List.of(
                    new Rule(
                            config -> config.find(BrokerConfigKey.TLS_DIR) == null,
                            "tls.dir is not set",
                            List.of(
                                    BrokerConfigKey.CLIENT_TLS_PREFER_HTTP2,
                                    BrokerConfigKey.CONNECTIONS_MAX_REAUTH_MS,
                                    BrokerConfigKey.CONSOLE_SESSION_IDLE_MS,
                                    BrokerConfigKey.CONSOLE_SESSION_LIFETIME_MS,
                                    BrokerConfigKey.FAILED_AUTHENTICATION_DELAY_MS,
                                    BrokerConfigKey.SSL_PRINCIPAL_MAPPING_RULES,
                                    BrokerConfigKey.TLS_EXPIRY_WARNING_MS,
                                    BrokerConfigKey.TLS_HANDSHAKES_MAX,
                                    BrokerConfigKey.TLS_HANDSHAKES_MAX_PER_IP,
                                    BrokerConfigKey.TLS_HANDSHAKE_TIMEOUT_MS)),
                    new Rule(
                            config -> config.find(BrokerConfigKey.OAUTH_JWKS_URL) == null,
                            "sasl.oauthbearer.jwks.endpoint.url is not set",
                            List.of(
                                    BrokerConfigKey.OAUTH_AUDIENCE,
                                    BrokerConfigKey.OAUTH_CLOCK_SKEW_SECONDS,
                                    BrokerConfigKey.OAUTH_ISSUER,
                                    BrokerConfigKey.OAUTH_JWKS_REFRESH_MS,
                                    BrokerConfigKey.OAUTH_SUB_CLAIM)),
                    new Rule(
                            config -> !config.get(BrokerConfigKey.CONSOLE_ENABLE),
                            "console.enable is false",
                            List.of(
                                    BrokerConfigKey.CONSOLE_ADDRESS,
                                    BrokerConfigKey.CONSOLE_SESSION_IDLE_MS,
                                    BrokerConfigKey.CONSOLE_SESSION_LIFETIME_MS)),
                    new Rule(
                            config ->
                                    !config.get(BrokerConfigKey.CONSOLE_ENABLE)
                                            && config.metricsAddress() == null,
                            "console.enable is false and metrics.address is not set",
                            List.of(BrokerConfigKey.CONSOLE_ALLOWED_HOSTS)),
                    new Rule(
                            config -> !config.get(BrokerConfigKey.KAFKA_PROTOCOL_ENABLE),
                            "kafka.protocol.enable is false",
                            List.of(
                                    BrokerConfigKey.AUTO_CREATE_TOPICS_ENABLE,
                                    BrokerConfigKey.CONNECTIONS_MAX_REAUTH_MS,
                                    BrokerConfigKey.GROUP_INITIAL_REBALANCE_DELAY_MS,
                                    BrokerConfigKey.KAFKA_ADVERTISED_ADDRESS)),
                    new Rule(
                            config -> config.get(BrokerConfigKey.LOG_SCRUB_BYTES_PER_SECOND) == 0,
                            "log.scrub.bytes.per.second is 0",
                            List.of(BrokerConfigKey.LOG_SCRUB_INTERVAL_MS)));

    private IgnoredSettings() {}

    /// Returns the keys that differ from their defaults, but that another key disables.
    public static List<Warning> ofKeys(BrokerConfig config) {
        var warnings = new ArrayList<Warning>();
        for (var rule : RULES) {
            for (var key : rule.keys()) {
                if (rule.condition().test(config) && !hasDefault(config, key)) {
                    warnings.add(
                            new Warning(
                                    key.name(), rule.cause() + ": change that, or remove the key"));
                }
            }
        }
        return warnings;
    }

    /// Returns the keys and variables that `weir server` ignores. Variables such as
    /// `WEIR_BOOTSTRAP` are not among them, because client commands in a node's container use them.
    public static List<Warning> ofServer(BrokerConfig config, Map<String, String> environment) {
        var warnings = new ArrayList<>(ofKeys(config));
        ofHeap(environment).ifPresent(warnings::add);
        if (!environment.getOrDefault("WEIR_LOG_LEVEL", "").isBlank()) {
            warnings.add(
                    new Warning(
                            "WEIR_LOG_LEVEL",
                            "it does not apply to nodes: set logging.level or WEIR_LOGGING_LEVEL"));
        }
        return warnings;
    }

    /// Returns the variables that the nodes of a local cluster, such as that of `weir dev`, ignore.
    ///
    /// @param environment without the variables that the command has applied itself
    public static List<Warning> ofLocalCluster(Map<String, String> environment) {
        var warnings = new ArrayList<Warning>();
        ofHeap(environment).ifPresent(warnings::add);
        environment.entrySet().stream()
                .filter(each -> ConfigEnvironment.isSetting(each.getKey(), each.getValue()))
                .map(Map.Entry::getKey)
                .sorted()
                .map(
                        name ->
                                new Warning(
                                        TextEscaper.quote(name),
                                        "a local cluster has its own configuration: unset it, or"
                                                + " see 'weir dev --help' for --config and --dir"))
                .forEach(warnings::add);
        return warnings;
    }

    /// Returns a warning if nodes were added to `cluster.initial.nodes` after the cluster was
    /// formed, and have not been made voters since.
    ///
    /// @param formedWith the ids of the cluster's first voters; empty if they are unknown
    /// @param voters the ids of the current voters
    public static Optional<Warning> ofInitialNodes(
            BrokerConfig config, Collection<Integer> formedWith, Collection<Integer> voters) {
        var added =
                config.initialNodes().stream()
                        .map(InitialNode::nodeId)
                        .filter(id -> !formedWith.contains(id) && !voters.contains(id))
                        .toList();
        if (formedWith.isEmpty() || added.isEmpty()) {
            return Optional.empty();
        }
        var reason =
                "the key selects voters only for a new cluster: run 'weir cluster voters' to make"
                        + " the nodes "
                        + added
                        + " voters, or move them to cluster.bootstrap";
        return Optional.of(new Warning("The change of cluster.initial.nodes", reason));
    }

    private static Optional<Warning> ofHeap(Map<String, String> environment) {
        var heap = environment.getOrDefault("WEIR_HEAP", "");
        // A local cluster passes the size to its nodes in both variables.
        if (heap.isEmpty()
                || !ConfigEnvironment.hasHeapOption(environment)
                || environment.getOrDefault("WEIR_JVM_OPTS", "").contains("-Xmx" + heap)) {
            return Optional.empty();
        }
        return Optional.of(
                new Warning("WEIR_HEAP", "WEIR_JVM_OPTS sets a heap size: remove one of them"));
    }

    private static boolean hasDefault(BrokerConfig config, BrokerConfigKey<?> key) {
        var text = key.defaultText();
        return Objects.equals(
                config.find(key), text == null ? null : key.type().parser().apply(text));
    }
}

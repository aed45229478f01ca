// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.config.IgnoredSettings.Warning;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Tests the warnings about keys and variables that have no effect.
class IgnoredSettingsTest {

    /// The keys that no other key disables, or for which that is a configuration error.
    private static final String UNCONDITIONAL_KEYS =
            """
            advertised.address broker.heartbeat.interval.ms broker.rack broker.session.timeout.ms
            client.tls.dir cluster.bootstrap cluster.id cluster.initial.nodes connection.calls.max
            console.enable coordinator.threads data.dir data.extra.dirs default.replication.factor
            event.loop.threads fetch.credit.max.bytes flush.threads group.max.size
            group.session.timeout.ms grpc.max.message.bytes grpc.stream.keepalive.ms
            in.flight.memory.percent insecure.listeners insecure.peer.connections
            internal.advertised.address internal.listen.address kafka.protocol.enable
            listen.address log.retention.check.interval.ms log.scrub.bytes.per.second
            logging.format logging.level logging.levels max.connections max.connections.per.ip
            message.max.bytes metadata.dir metadata.history.bytes metadata.history.ms
            metadata.watches.max metrics.address node.id num.partitions produce.credit.bytes
            quorum.advertised.address quorum.election.timeout.ms quorum.listen.address
            quorum.voters read.max.bytes replica.lag.time.max.ms request.partitions.max
            sasl.oauthbearer.jwks.endpoint.url shutdown.drain.ms stream.idle.ms
            stream.subscriptions.max tls.dir transaction.max.timeout.ms
            schema.registry.url transactional.id.expiration.ms worker.threads
            proxy.protocol.trusted.addresses raise.cluster.retention remote.storage.file.enable
            metrics.max.series
            """;

    @Test
    void everyKeyHasARuleOrIsUnconditional() {
        var decided = new ArrayList<>(List.of(UNCONDITIONAL_KEYS.split("\\s+", -1)));
        IgnoredSettings.RULES.forEach(rule -> rule.keys().forEach(key -> decided.add(key.name())));

        assertThat(BrokerConfigKey.all().stream().map(BrokerConfigKey::name))
                .as("add a new key to IgnoredSettings.RULES or to UNCONDITIONAL_KEYS")
                .isSubsetOf(decided);
    }

    @ParameterizedTest
    @CsvSource({
        "console.allowed.hosts, example.com, console.enable, false",
        "kafka.advertised.address, example.com:1, kafka.protocol.enable, false",
        "log.scrub.interval.ms, 1000, log.scrub.bytes.per.second, 0"
    })
    void warnsOnlyAboutAChangedKeyOfADisabledFeature(
            String key, String value, String feature, String off) {
        assertThat(warnings(Map.of(key, value))).isEmpty();
        assertThat(warnings(Map.of(feature, off))).isEmpty();
        assertThat(warnings(Map.of(key, value, feature, off)))
                .singleElement()
                .asString()
                .startsWith(key + " is ignored, because " + feature)
                .doesNotContain(value);
    }

    @Test
    void securityKeysNeedTlsOrATokenIssuer() {
        assertThat(warnings(Map.of("client.tls.prefer.http2", "true"))).hasSize(1);
        assertThat(warnings(Map.of("client.tls.prefer.http2", "true", "tls.dir", "tls"))).isEmpty();
        assertThat(warnings(Map.of("sasl.oauthbearer.expected.issuer", "a", "tls.dir", "tls")))
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"-Xmx2g, 1", "-XX:MaxRAMPercentage=50, 1", "-Xms1g -Xmx1g, 0", "-Da=b, 0"})
    void warnsIfJvmOptionsOverrideTheHeap(String options, int count) {
        var environment = Map.of("WEIR_HEAP", "1g", "WEIR_JVM_OPTS", options);

        assertThat(IgnoredSettings.ofServer(config(Map.of()), environment)).hasSize(count);
        assertThat(IgnoredSettings.ofLocalCluster(environment)).hasSize(count);
    }

    @Test
    void warnsAboutAddedInitialNodesUntilTheyVote() {
        var config =
                config(
                        Map.of(
                                "cluster.id",
                                UUID.randomUUID().toString(),
                                "cluster.initial.nodes",
                                "1@127.0.0.1,2@127.0.0.2,3@127.0.0.3"));
        var one = List.of(1);
        var three = List.of(1, 2, 3);

        assertThat(IgnoredSettings.ofInitialNodes(config, one, one).orElseThrow().message())
                .contains("weir cluster voters", "[2, 3]");
        assertThat(IgnoredSettings.ofInitialNodes(config, one, three)).isEmpty();
        assertThat(IgnoredSettings.ofInitialNodes(config, three, one)).isEmpty();
    }

    private static List<String> warnings(Map<String, String> settings) {
        return IgnoredSettings.ofKeys(config(settings)).stream().map(Warning::message).toList();
    }

    private static BrokerConfig config(Map<String, String> settings) {
        var all = new HashMap<>(settings);
        all.putAll(Map.of("node.id", "1", "data.dir", "data"));
        return BrokerConfig.of(all);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import org.apache.kafka.common.protocol.ApiKeys;

/// Generates requests about the cluster, and about features that Weir does not have. None of them
/// changes a broker's state.
final class ClusterRequestGenerator {

    private static final String CLUSTER_ID = "<own-cluster-id>";

    private final RequestSequence sequence;
    private final RandomChoices choices;

    ClusterRequestGenerator(RequestSequence sequence) {
        this.sequence = sequence;
        this.choices = sequence.choices();
    }

    void run() {
        for (int i = 0; i < 30; i++) {
            choices.<Runnable>oneOf(
                            this::apiVersions,
                            this::saslWithoutAuthentication,
                            this::describeCluster,
                            this::describeQuorum,
                            this::findCoordinator,
                            this::findCoordinator,
                            this::unregisterBroker,
                            this::describeQuotas,
                            this::alterQuotas,
                            this::describeTransactions,
                            this::listTransactions)
                    .run();
        }
    }

    private void apiVersions() {
        for (var broker : sequence.brokers()) {
            var cluster = broker.call(ApiKeys.DESCRIBE_CLUSTER, 0, object());
            broker.symbols().set(CLUSTER_ID, cluster.path("cluster_id"));
        }
        sequence.exchange(
                ApiKeys.API_VERSIONS,
                object(
                        "client_software_name",
                        choices.usually("test", "", "a b", "-a"),
                        "client_software_version",
                        choices.usually("1.0", "", "1.0+x"),
                        "cluster_id",
                        choices.oneOf(CLUSTER_ID, CLUSTER_ID, null, "other", ""),
                        "node_id",
                        choices.oneOf(1, 1, -1, 0, 2, -2)));
    }

    private void saslWithoutAuthentication() {
        sequence.exchange(
                ApiKeys.SASL_HANDSHAKE, object("mechanism", choices.usually("PLAIN", "")));
        sequence.exchange(ApiKeys.SASL_AUTHENTICATE, object());
    }

    private void describeCluster() {
        sequence.exchange(
                ApiKeys.DESCRIBE_CLUSTER,
                object(
                        "include_cluster_authorized_operations", choices.flag(),
                        "endpoint_type", choices.usually(1, 0, 2, 3),
                        "include_fenced_brokers", choices.flag()));
    }

    private void describeQuorum() {
        var partition = object("partition_index", choices.usually(0, 1, -1));
        var topic =
                object(
                        "topic_name",
                        choices.usually("__cluster_metadata", "other", ""),
                        "partitions",
                        choices.listOf(partition));
        sequence.exchange(ApiKeys.DESCRIBE_QUORUM, object("topics", choices.listOf(topic)));
    }

    private void findCoordinator() {
        var key =
                choices.usually(
                        sequence.name("group"), "", sequence.name("a\tb"), sequence.name(1000));
        sequence.exchange(
                ApiKeys.FIND_COORDINATOR,
                object(
                        "key",
                        key,
                        "key_type",
                        choices.usually(0, 1, 2, 3, -1),
                        "coordinator_keys",
                        choices.listOf(key)));
    }

    private void unregisterBroker() {
        sequence.exchange(
                ApiKeys.UNREGISTER_BROKER,
                object("broker_id", choices.usually(9, 0, -1, Integer.MAX_VALUE)));
    }

    private void describeQuotas() {
        int matchType = choices.between(0, 2);
        var component =
                object(
                        "entity_type",
                        choices.oneOf("user", "client-id", "ip"),
                        "match_type",
                        matchType,
                        "match",
                        matchType == 0 ? sequence.name("client") : null);
        sequence.exchange(
                ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                object(
                        "components",
                        choices.usually(list(component), list()),
                        "strict",
                        choices.flag()));
    }

    private void alterQuotas() {
        var entity =
                object(
                        "entity_type",
                        choices.usually("client-id", "other"),
                        "entity_name",
                        choices.oneOf(sequence.name("client"), null));
        var operation =
                object(
                        "key",
                        choices.usually(
                                "producer_byte_rate", choices.oneOf("other", "request_percentage")),
                        "value",
                        choices.usually(1000.0, -1.0),
                        "remove",
                        choices.flag());
        var entry = object("entity", list(entity), "ops", list(operation));
        sequence.exchange(
                ApiKeys.ALTER_CLIENT_QUOTAS,
                object("entries", choices.usually(list(entry), list()), "validate_only", true));
    }

    private void describeTransactions() {
        sequence.exchange(
                ApiKeys.DESCRIBE_TRANSACTIONS,
                object(
                        "transactional_ids",
                        choices.listOf(choices.usually(sequence.name("txn"), ""))));
    }

    private void listTransactions() {
        sequence.exchange(
                ApiKeys.LIST_TRANSACTIONS,
                object(
                        "state_filters", choices.usually(list(), list("Ongoing"), list("Other")),
                        "producer_id_filters", list(choices.usually(Long.MAX_VALUE, -1L)),
                        "duration_filter", choices.usually(-1L, 0L, Long.MAX_VALUE),
                        "transactional_id_pattern", choices.usually(null, "", "a.*")));
    }
}

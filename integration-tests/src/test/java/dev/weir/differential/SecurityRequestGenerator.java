// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;

/// Generates requests that change and describe ACLs and SCRAM credentials, for the comparison of
/// Weir with Kafka. Each request sequence has its own users.
final class SecurityRequestGenerator {
    private static final int CLUSTER = 4;

    private final RequestSequence sequence;
    private final MetadataBarrier barrier;
    private final RandomChoices choices;

    SecurityRequestGenerator(RequestSequence sequence, MetadataBarrier barrier) {
        this.sequence = sequence;
        this.barrier = barrier;
        this.choices = sequence.choices();
    }

    void run() {
        for (int i = 0; i < 20; i++) {
            choices.<Runnable>oneOf(
                            this::createAcls,
                            this::createAcls,
                            this::deleteAcls,
                            this::describeAcls,
                            this::alterCredentials,
                            this::describeCredentials)
                    .run();
        }
    }

    private void createAcls() {
        int type = choices.usually(choices.between(2, 5), 0, 1, 6, 7);
        var creation =
                object(
                        "resource_type", type,
                        "resource_name",
                                choices.usually(
                                        type == CLUSTER ? "kafka-cluster" : name(),
                                        "",
                                        "other",
                                        "a*b"),
                        "resource_pattern_type",
                                choices.usually(
                                        type == CLUSTER ? 3 : choices.between(3, 4), 0, 1, 2, 4),
                        "principal", choices.usually(principal(), "", sequence.name("untyped")),
                        "host",
                                choices.usually(
                                        choices.oneOf("*", "10.0.0.1"),
                                        "example.com",
                                        "10.0.0.0/8"),
                        "operation", choices.usually(choices.between(2, 4), 0, 1, 12, 15),
                        "permission_type", choices.usually(choices.between(2, 3), 0, 1));
        sequence.exchange(ApiKeys.CREATE_ACLS, object("creations", choices.listOf(creation)));
    }

    private void deleteAcls() {
        sequence.exchange(ApiKeys.DELETE_ACLS, object("filters", choices.listOf(filter())));
    }

    private void describeAcls() {
        barrier.await();
        sequence.exchange(ApiKeys.DESCRIBE_ACLS, filter());
    }

    private ObjectNode filter() {
        return object(
                "resource_type_filter", choices.usually(choices.oneOf(1, 1, 2, 3), 0, 4),
                "resource_name_filter", choices.usually(choices.oneOf(null, name()), ""),
                "pattern_type_filter", choices.usually(choices.between(1, 4), 0),
                "principal_filter", principal(),
                "host_filter", choices.oneOf(null, null, "*"),
                "operation", choices.usually(choices.oneOf(1, 1, 2, 3), 0),
                "permission_type", choices.usually(choices.oneOf(1, 1, 3), 0));
    }

    private void alterCredentials() {
        int mechanism = choices.usually(choices.between(1, 2), 0, 3);
        var user = choices.usually(user(), "");
        var deletion = object("name", user, "mechanism", mechanism);
        var upsertion =
                object(
                        "name",
                        user,
                        "mechanism",
                        mechanism,
                        "iterations",
                        choices.usually(choices.oneOf(4_096, 16_384), 4_095, 16_385, -1),
                        "salt",
                        "salt",
                        "salted_password",
                        "p".repeat(mechanism == 1 ? 32 : 64));
        sequence.exchange(
                ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                choices.percent(30)
                        ? object("deletions", choices.listOf(deletion))
                        : object(
                                "upsertions",
                                choices.listOf(upsertion),
                                "deletions",
                                choices.usually(list(), list(deletion))));
    }

    private void describeCredentials() {
        barrier.await();
        var user = object("name", choices.usually(user(), ""));
        sequence.exchange(
                ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
                object("users", choices.usually(list(user), list(user, user))));
    }

    private String name() {
        return choices.oneOf("a", "ab");
    }

    private String user() {
        return sequence.name(choices.oneOf("alice", "alice", "bob"));
    }

    private String principal() {
        return "User:" + user();
    }
}

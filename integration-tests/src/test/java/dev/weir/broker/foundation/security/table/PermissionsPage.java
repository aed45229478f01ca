// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import dev.weir.broker.kafka.KafkaApiNames;
import dev.weir.broker.kafka.protocol.KafkaApi;

import java.util.List;
import java.util.stream.Collectors;

/// Generates `docs/reference/permissions.md`, the page that lists the permissions required by each
/// gRPC method and Kafka API.
final class PermissionsPage {
    private static final String TEMPLATE =
            """
            # Permissions

            <!-- AuthorizationTableTest writes this page. -->

            This page lists the permissions that each request needs on a cluster with `tls.dir`. A test checks, for each row, that
            the listed permissions are sufficient and that none of them can be left out. [Authorization](../guides/authorization.md)
            explains how ACLs grant them.

            A request needs all permissions of its row, on each topic and group that it names. "None" means that any authenticated
            user may send it. Super users need no permissions. The `weir` command, the Java client and the console use the gRPC API.
            In a row with both words, "or" binds more tightly than "and".

            ## gRPC

            A denied request fails with [`ACL_DENIED`](errors.md). If it refers to a topic by id, and the user may not describe that
            topic, it fails with `UNKNOWN_TOPIC_ID` instead. The services in `weir.internal.v1` accept only a node's certificate.

            %s
            ## Kafka

            A denied request fails with `TOPIC_AUTHORIZATION_FAILED`, `GROUP_AUTHORIZATION_FAILED` or `CLUSTER_AUTHORIZATION_FAILED`,
            depending on the resource. The permissions are those of Apache Kafka, with
            [a few differences](kafka-differences.md#authorization).

            %s\
            """;

    private PermissionsPage() {}

    static String of(List<Requirement> requirements) {
        var byProtocol =
                requirements.stream().collect(Collectors.partitioningBy(Requirement::isGrpc));
        return TEMPLATE.formatted(table(byProtocol.get(true)), table(byProtocol.get(false)));
    }

    private static String table(List<Requirement> requirements) {
        return requirements.stream()
                .map(each -> "| %s | %s | %s |\n".formatted(name(each), needs(each), each.note()))
                .collect(
                        Collectors.joining(
                                "", "| Request | Permissions | Notes |\n|---|---|---|\n", ""));
    }

    private static String name(Requirement requirement) {
        var name =
                requirement.isGrpc()
                        ? requirement.api().replace("weir.v1.", "")
                        : KafkaApiNames.of(KafkaApi.valueOf(requirement.api()));
        return "`"
                + name
                + "`"
                + (requirement.variant().isEmpty() ? "" : ", " + requirement.variant());
    }

    private static String needs(Requirement requirement) {
        return requirement.needs().isEmpty()
                ? "None"
                : requirement.needs().stream()
                        .map(
                                need ->
                                        need.stream()
                                                .map(Object::toString)
                                                .collect(Collectors.joining(" or ")))
                        .collect(Collectors.joining(" and "));
    }
}

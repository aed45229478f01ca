// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import dev.weir.broker.kafka.KafkaApiNames;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.testkit.ReferenceText;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Generates `docs/reference/permissions.md`, the page that lists the permissions required by each
/// gRPC method and Kafka API.
final class PermissionsPage {
    private static final String TEMPLATE =
            """
            # Permissions

            <!-- Generated from Requirements.java. Do not edit. -->

            This page lists the permissions that each request needs on a secure cluster. If a request names several topics or
            groups, it needs the permissions on each of them. [ACLs](../guides/security.md#users-and-acls) grant permissions, and
            super users need none. For the `weir` command, the Java client and the console, see the table's gRPC column. For Kafka
            clients, see the Kafka column and the [differences from Apache Kafka](kafka-compatibility.md#authorization).

            "None" admits every authenticated user, and "or" binds more tightly than "and". Responses and subscription patterns omit
            the topics, groups and transactional ids on which the user lacks `DESCRIBE`. Open `Produce`, `Fetch` and `Receive`
            streams are checked for every message.

            | Permissions | gRPC methods | Kafka APIs |
            |---|---|---|
            %s
            ## Special cases

            %s\
            """;

    /// Matches the notes that only apply a rule of the introduction to one request.
    private static final Pattern GENERAL_NOTE =
            Pattern.compile(
                    """
                    (Shows|Lists|A pattern matches|A request for all partitions shows) only [^.`]+ \
                    with `DESCRIBE`[^.`]*\\.\
                    |A request for all topics omits those without `DESCRIBE`\\.\
                    |Checked for every [^.]+\\.\
                    """);

    private PermissionsPage() {}

    static String of(List<Requirement> requirements) {
        var table = new StringBuilder();
        groupBy(requirements, PermissionsPage::needs)
                .forEach(
                        (needs, group) ->
                                table.append(
                                        "| %s | %s | %s |\n"
                                                .formatted(
                                                        needs,
                                                        names(group, true),
                                                        names(group, false))));
        var notes =
                groupBy(requirements, PermissionsPage::specialCase).entrySet().stream()
                        .filter(entry -> !entry.getKey().isEmpty())
                        .map(entry -> allNames(entry.getValue()) + ": " + entry.getKey())
                        .sorted()
                        .map(ReferenceText::listItem)
                        .collect(Collectors.joining());
        return TEMPLATE.formatted(table, notes);
    }

    private static Map<String, List<Requirement>> groupBy(
            List<Requirement> requirements, Function<Requirement, String> key) {
        return requirements.stream()
                .collect(Collectors.groupingBy(key, TreeMap::new, Collectors.toList()));
    }

    private static String specialCase(Requirement requirement) {
        return GENERAL_NOTE.matcher(requirement.note()).replaceAll("").strip();
    }

    private static String allNames(List<Requirement> requirements) {
        var grpc = names(requirements, true);
        var kafka = names(requirements, false);
        return kafka.isEmpty() ? grpc : (grpc.isEmpty() ? "" : grpc + ", ") + "Kafka's " + kafka;
    }

    private static String names(List<Requirement> requirements, boolean isGrpc) {
        return requirements.stream()
                .filter(requirement -> requirement.isGrpc() == isGrpc)
                .map(PermissionsPage::name)
                .collect(Collectors.joining(", "));
    }

    private static String name(Requirement requirement) {
        var api = requirement.api();
        var name =
                requirement.isGrpc()
                        ? api.substring(api.indexOf('/') + 1)
                        : KafkaApiNames.of(KafkaApi.valueOf(api));
        return "`"
                + name
                + "`"
                + (requirement.variant().isEmpty() ? "" : " (" + requirement.variant() + ")");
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

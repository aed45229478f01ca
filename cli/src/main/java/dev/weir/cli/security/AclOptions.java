// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.common.security.Acl;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The arguments with which `weir acl grant`, `deny` and `revoke` name ACLs.
final class AclOptions {
    private static final Set<AclOperation> TOPIC_OPERATIONS =
            operations(
                    "all read write create delete alter describe describe-configs alter-configs"
                            + " grant");
    private static final Set<AclOperation> GROUP_OPERATIONS =
            operations("all read delete describe describe-configs alter-configs grant");
    private static final Set<AclOperation> CLUSTER_OPERATIONS =
            operations(
                    "all create alter describe cluster-action describe-configs alter-configs"
                            + " idempotent-write operate");
    private static final Set<AclOperation> TRANSACTION_OPERATIONS =
            operations("all write describe two-phase-commit grant");

    @Parameters(
            index = "0",
            paramLabel = "USER",
            description = "The user's name, or '*' for every authenticated user.")
    private String user = "";

    @Option(
            names = "--read",
            paramLabel = "TOPIC",
            description =
                    "Reading a topic. Here and below, a name is 'orders', the prefix 'orders*', or"
                            + " '*' for all, and an option may be repeated.")
    private List<String> readTopics = List.of();

    @Option(names = "--write", paramLabel = "TOPIC", description = "Writing to a topic.")
    private List<String> writeTopics = List.of();

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description =
                    "Consuming in a group. With --operation, those operations on the group"
                            + " instead.")
    private List<String> groups = List.of();

    @Option(
            names = "--operation",
            paramLabel = "OP",
            split = ",",
            converter = OperationConverter.class,
            description =
                    "An operation on --topic, --group, --transactional-id or --cluster: read,"
                            + " write, create, delete, alter, describe, describe-configs,"
                            + " alter-configs, cluster-action, idempotent-write or all; and"
                            + " operate or grant, which all does not allow.")
    private List<AclOperation> operations = List.of();

    @Option(
            names = "--role",
            paramLabel = "ROLE",
            description =
                    "A set of ACLs. 'operator' operates and monitors the cluster, without access to"
                            + " records or the right to change users and ACLs. 'owner' has all"
                            + " operations on each --topic, --group and --transactional-id, and"
                            + " manages their ACLs.")
    private @Nullable String role;

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "A topic for --operation or --role.")
    private List<String> topics = List.of();

    @Option(
            names = "--transactional-id",
            paramLabel = "ID",
            description =
                    "Running transactions with this id. With --operation, those operations on the"
                            + " id instead.")
    private List<String> transactionalIds = List.of();

    @Option(names = "--cluster", description = "The cluster, for --operation.")
    private boolean isCluster;

    @Option(
            names = "--host",
            paramLabel = "IP",
            description = "Only for clients at this IP address. Default: every host.")
    private List<String> hosts = List.of();

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Parses an operation such as `describe-configs` or `DescribeConfigs`.
    static final class OperationConverter implements ITypeConverter<AclOperation> {
        @Override
        public AclOperation convert(String text) {
            var wanted = text.replaceAll("[-_]", "");
            return Arrays.stream(AclOperation.values())
                    .filter(
                            each ->
                                    each != AclOperation.UNRECOGNIZED
                                            && each != AclOperation.ACL_OPERATION_UNSPECIFIED)
                    .filter(
                            each ->
                                    AclText.operation(each)
                                            .replace("-", "")
                                            .equalsIgnoreCase(wanted))
                    .findFirst()
                    .orElseThrow(
                            () ->
                                    new TypeConversionException(
                                            "'" + text + "' is not an operation"));
        }
    }

    String principal() {
        return AclText.principal(user);
    }

    /// Returns whether any option names a resource, an operation or a host.
    boolean hasSelection() {
        return isCluster
                || role != null
                || Stream.of(
                                readTopics,
                                writeTopics,
                                groups,
                                operations,
                                topics,
                                transactionalIds,
                                hosts)
                        .anyMatch(values -> !values.isEmpty());
    }

    /// Returns the named ACLs. Without `--host`, their host is empty, which means `*` in a new ACL
    /// and any value in a filter.
    ///
    /// @throws ParameterException if the options name no ACL, or contradict each other
    List<AclBinding> acls(AclPermission permission) {
        if (Stream.of(readTopics, writeTopics, groups, topics, transactionalIds, hosts)
                .flatMap(List::stream)
                .anyMatch(String::isEmpty)) {
            // An unset shell variable must not become a filter that matches everything.
            throw invalid("a name or host is empty; use '*' for all");
        }
        List<AclBinding> named;
        if (role != null) {
            named = ofRole(role);
        } else {
            named =
                    operations.isEmpty()
                            ? withImpliedOperations()
                            : withExplicitOperations(operations);
        }
        if (named.isEmpty()) {
            throw invalid("specify --read, --write or --group, or --operation with a resource");
        }
        var acls = new LinkedHashSet<AclBinding>();
        for (var acl : named) {
            for (var host : hosts.isEmpty() ? List.of("") : hosts) {
                acls.add(
                        acl.toBuilder()
                                .setPrincipal(principal())
                                .setHost(host)
                                .setPermission(permission)
                                .build());
            }
        }
        return List.copyOf(acls);
    }

    /// Returns the error for invalid arguments of the command.
    ParameterException invalid(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    private List<AclBinding> withImpliedOperations() {
        if (isCluster || !topics.isEmpty()) {
            throw invalid("--topic and --cluster need --operation");
        }
        var acls = new ArrayList<AclBinding>();
        add(
                acls,
                AclResourceType.ACL_RESOURCE_TYPE_TOPIC,
                readTopics,
                AclOperation.ACL_OPERATION_READ);
        add(
                acls,
                AclResourceType.ACL_RESOURCE_TYPE_TOPIC,
                writeTopics,
                AclOperation.ACL_OPERATION_WRITE);
        add(acls, AclResourceType.ACL_RESOURCE_TYPE_GROUP, groups, AclOperation.ACL_OPERATION_READ);
        add(
                acls,
                AclResourceType.ACL_RESOURCE_TYPE_TRANSACTIONAL_ID,
                transactionalIds,
                AclOperation.ACL_OPERATION_WRITE);
        return acls;
    }

    private List<AclBinding> ofRole(String name) {
        if (isCluster || !operations.isEmpty() || !readTopics.isEmpty() || !writeTopics.isEmpty()) {
            throw invalid(
                    "--role cannot be combined with --read, --write, --operation or --cluster");
        }
        boolean hasResources =
                !topics.isEmpty() || !groups.isEmpty() || !transactionalIds.isEmpty();
        if (name.equals("owner") && hasResources) {
            return withExplicitOperations(
                    List.of(AclOperation.ACL_OPERATION_ALL, AclOperation.ACL_OPERATION_GRANT));
        }
        if (!name.equals("operator") || hasResources) {
            throw invalid(
                    "specify '--role operator' without a resource, or '--role owner' with --topic,"
                            + " --group or --transactional-id");
        }
        var acls = new ArrayList<AclBinding>();
        var cluster = AclResourceType.ACL_RESOURCE_TYPE_CLUSTER;
        add(acls, cluster, List.of(Acl.CLUSTER_NAME), AclOperation.ACL_OPERATION_OPERATE);
        add(acls, cluster, List.of(Acl.CLUSTER_NAME), AclOperation.ACL_OPERATION_DESCRIBE_CONFIGS);
        for (var type :
                List.of(
                        AclResourceType.ACL_RESOURCE_TYPE_TOPIC,
                        AclResourceType.ACL_RESOURCE_TYPE_GROUP,
                        AclResourceType.ACL_RESOURCE_TYPE_TRANSACTIONAL_ID)) {
            add(acls, type, List.of(Acl.WILDCARD), AclOperation.ACL_OPERATION_DESCRIBE);
        }
        return acls;
    }

    private List<AclBinding> withExplicitOperations(List<AclOperation> named) {
        if (!readTopics.isEmpty() || !writeTopics.isEmpty()) {
            throw invalid(
                    "--read and --write cannot be combined with --operation; use --topic, or two"
                            + " commands");
        }
        var cluster = isCluster ? List.of(Acl.CLUSTER_NAME) : List.<String>of();
        var acls = new ArrayList<AclBinding>();
        for (var operation : named) {
            requireApplicable(operation, topics, TOPIC_OPERATIONS, "--topic");
            requireApplicable(operation, groups, GROUP_OPERATIONS, "--group");
            requireApplicable(
                    operation, transactionalIds, TRANSACTION_OPERATIONS, "--transactional-id");
            requireApplicable(operation, cluster, CLUSTER_OPERATIONS, "--cluster");
            add(acls, AclResourceType.ACL_RESOURCE_TYPE_TOPIC, topics, operation);
            add(acls, AclResourceType.ACL_RESOURCE_TYPE_GROUP, groups, operation);
            add(
                    acls,
                    AclResourceType.ACL_RESOURCE_TYPE_TRANSACTIONAL_ID,
                    transactionalIds,
                    operation);
            add(acls, AclResourceType.ACL_RESOURCE_TYPE_CLUSTER, cluster, operation);
        }
        return acls;
    }

    /// Rejects an ACL that could have no effect, as `kafka-acls` does.
    private void requireApplicable(
            AclOperation operation,
            List<String> names,
            Set<AclOperation> applicable,
            String option) {
        if (!names.isEmpty() && !applicable.contains(operation)) {
            throw invalid(
                    "%s does not apply to %s, whose operations are %s"
                            .formatted(
                                    AclText.operation(operation),
                                    option,
                                    applicable.stream()
                                            .map(AclText::operation)
                                            .collect(Collectors.joining(", "))));
        }
    }

    private static void add(
            List<AclBinding> acls,
            AclResourceType type,
            List<String> patterns,
            AclOperation operation) {
        patterns.forEach(
                pattern ->
                        acls.add(
                                AclText.resource(type, pattern).toBuilder()
                                        .setOperation(operation)
                                        .build()));
    }

    private static Set<AclOperation> operations(String names) {
        return EnumSet.copyOf(
                Stream.of(names.split(" ")).map(new OperationConverter()::convert).toList());
    }
}

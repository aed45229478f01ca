// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import dev.weir.api.v1.MetadataImage;
import dev.weir.api.v1.UserAction;
import dev.weir.cli.apply.core.ClusterState;
import dev.weir.cli.apply.core.DesiredState;
import dev.weir.cli.apply.core.Scope;
import dev.weir.cli.apply.files.FileFormat;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.config.ConfigValues;
import dev.weir.cli.schema.copy.RegistryExport;
import dev.weir.cli.schema.copy.RegistryExporter;
import dev.weir.cli.security.SecurityProtos;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.security.Acl;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.validation.TopicNameValidator;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Reads the [ClusterState] that a command needs, with a few requests for the whole cluster.
///
/// Nodes silently omit the settings that a user may not read. They must not be taken for absent, so
/// a command fails with `ACL_DENIED` if it needs them. Not thread-safe.
final class ClusterReader {
    /// The prefix of the cluster's settings that came from the nodes' files.
    private static final String INITIAL = "initial.";

    private final WeirClient client;
    private final Consumer<String> warnings;

    /// A command's need to read one kind of resource.
    private enum Need {
        NONE,
        /// It continues, with a warning, if the user may not read them.
        OPTIONAL,
        REQUIRED;

        static Need of(boolean isRequired, boolean isInScope) {
            if (isRequired) {
                return REQUIRED;
            }
            return isInScope ? OPTIONAL : NONE;
        }
    }

    ClusterReader(WeirClient client, Consumer<String> warnings) {
        this.client = client;
        this.warnings = warnings;
    }

    /// Returns the user that runs the command.
    ClusterState.Caller caller() {
        var security = client.admin().security();
        var user = security.whoAmI();
        boolean needsAcls = user.getAuthenticated() && !user.getSuperUser();
        return new ClusterState.Caller(
                user.getName(),
                user.getSuperUser(),
                needsAcls,
                needsAcls ? deniedActions(client, "") : Map.of());
    }

    /// Returns the cause for each action that the user may not take on the cluster or a topic.
    static Map<UserAction, String> deniedActions(WeirClient client, String topic) {
        var denied = new EnumMap<UserAction, String>(UserAction.class);
        client.admin()
                .security()
                .listDeniedActions(topic, "")
                .getDeniedList()
                .forEach(each -> denied.put(each.getAction(), each.getMessage()));
        return denied;
    }

    /// Reads what is needed to plan the files.
    ///
    /// @param prunes whether the plan must revoke the ACLs and quotas that the files lack, which it
    ///   cannot do without reading them
    ClusterState readFor(DesiredState files, ClusterState.Caller caller, boolean prunes) {
        var scope = files.scopeOrNothing();
        // A client without credentials is limited only by denials, and may always read them.
        boolean isAnonymous = !caller.isSuperUser() && !caller.needsAcls();
        var state =
                read(
                        caller,
                        Need.of(
                                isAnonymous
                                        || !files.acls().isEmpty()
                                        || (prunes && scope.mayHaveAcls()),
                                scope.mayHaveAcls()),
                        Need.of(
                                !files.quotas().isEmpty() || (prunes && scope.hasCluster()),
                                scope.hasCluster()),
                        Need.of(!files.subjects().isEmpty(), !scope.subjects().isEmpty()));
        requireSettings(
                state,
                files.cluster().isPresent(),
                files.topics().keySet()::contains,
                files.groups().keySet());
        return state;
    }

    /// Fails if the node is cut off from the metadata quorum, because its copy of the metadata may
    /// then be outdated. A user who may not describe the cluster cannot check this.
    void requireQuorumLeader() {
        try {
            if (!client.admin().describeQuorum().hasLeaderId()) {
                throw new CommandFailedException(
                        "the node knows no leader of the metadata quorum, so its view of the"
                                + " cluster may be outdated: check 'weir cluster health', and try"
                                + " again");
            }
        } catch (ClientException.Rejected e) {
            if (!e.reason().equals(ErrorReasons.ACL_DENIED)) {
                throw e;
            }
        }
    }

    /// Reads what is needed to export a scope.
    ClusterState readAll(Scope scope, ClusterState.Caller caller) {
        var state = read(caller, Need.OPTIONAL, Need.of(false, scope.hasCluster()), Need.OPTIONAL);
        requireSettings(state, scope.hasCluster(), scope::hasTopic, Set.of());
        return state;
    }

    private ClusterState read(ClusterState.Caller caller, Need acls, Need quotas, Need subjects) {
        var image = client.admin().metadata(OptionalLong.empty()).getImage();
        var settings = new HashMap<String, SortedMap<String, String>>();
        var initial = new TreeMap<String, String>();
        boolean seesCluster = !caller.needsAcls();
        for (var config : image.getConfigsList()) {
            boolean isInitial = config.getName().startsWith(INITIAL);
            var key = config.getName().substring(isInitial ? INITIAL.length() : 0);
            seesCluster |= config.getScope().equals("cluster");
            if (FileFormat.isManaged(key)) {
                (isInitial
                                ? initial
                                : settings.computeIfAbsent(config.getScope(), _ -> new TreeMap<>()))
                        .put(key, ConfigValues.canonical(key, config.getValue()));
            }
        }
        initial.entrySet().removeIf(ClusterReader::isBuiltInDefault);
        var groups = new TreeMap<String, SortedMap<String, String>>();
        settings.forEach(
                (scope, values) -> {
                    if (scope.startsWith("group/")) {
                        groups.put(scope.substring("group/".length()), values);
                    }
                });
        return new ClusterState(
                caller,
                settings.getOrDefault("cluster", Collections.emptySortedMap()),
                seesCluster ? Optional.of(initial) : Optional.empty(),
                topics(image, settings),
                groups,
                ifNeeded(acls, "ACLs", this::acls).orElseGet(TreeSet::new),
                ifNeeded(quotas, "quotas", this::quotas).orElseGet(TreeMap::new),
                ifNeeded(subjects, "schemas", new RegistryExporter(client.schemas())::export)
                        .orElse(RegistryExport.EMPTY));
    }

    private static boolean isBuiltInDefault(Map.Entry<String, String> setting) {
        return ConfigKeys.key(setting.getKey())
                .filter(key -> key.defaultText().equals(setting.getValue()))
                .isPresent();
    }

    private static SortedMap<String, ClusterState.Topic> topics(
            MetadataImage image, Map<String, SortedMap<String, String>> settings) {
        var topics = new TreeMap<String, ClusterState.Topic>();
        for (var topic : image.getTopicsList()) {
            var factors = new TreeSet<Integer>();
            for (var partition : topic.getPartitionsList()) {
                factors.add(
                        AdminResults.isReassigning(partition)
                                ? partition.getTargetReplicasCount()
                                : AdminResults.replicationFactor(partition));
            }
            var configs =
                    settings.getOrDefault("topic/" + topic.getName(), Collections.emptySortedMap());
            topics.put(
                    topic.getName(),
                    new ClusterState.Topic(
                            topic.getId(), topic.getPartitionsCount(), factors, configs));
        }
        topics.keySet().removeAll(TopicNameValidator.internalNames());
        return topics;
    }

    private NavigableSet<Acl> acls() {
        return client.admin().security().listAcls().stream()
                .map(SecurityProtos::acl)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private SortedMap<QuotaEntity, SortedMap<String, String>> quotas() {
        var quotas = new TreeMap<QuotaEntity, SortedMap<String, String>>();
        for (var each : client.admin().security().listQuotas()) {
            var limits = new TreeMap<String, String>();
            each.getLimitsMap()
                    .forEach((key, limit) -> limits.put(key, ConfigValues.canonical(limit)));
            quotas.put(SecurityProtos.entity(each.getEntity()), limits);
        }
        return quotas;
    }

    private <T> Optional<T> ifNeeded(Need need, String kind, Supplier<T> reader) {
        try {
            return need == Need.NONE ? Optional.empty() : Optional.of(reader.get());
        } catch (ClientException.Rejected e) {
            // The second reason means that the nodes use an external schema registry.
            if (need == Need.REQUIRED
                    || !Set.of(ErrorReasons.ACL_DENIED, ErrorReasons.UNSUPPORTED)
                            .contains(e.reason())) {
                throw e;
            }
            warnings.accept("the " + kind + " are left out: " + e.getMessage());
            return Optional.empty();
        }
    }

    /// Fails if the user may not read the settings of a resource that seems to have none.
    private void requireSettings(
            ClusterState state, boolean hasCluster, Predicate<String> topics, Set<String> groups) {
        if (!state.restrictsCaller()) {
            return;
        }
        var doubtful = new ArrayList<ConfigResource>();
        if (hasCluster && state.initialSettings().isEmpty()) {
            doubtful.add(new ConfigResource.Cluster());
        }
        state.topics()
                .forEach(
                        (name, topic) -> {
                            if (topics.test(name) && topic.configs().isEmpty()) {
                                doubtful.add(new ConfigResource.Topic(name));
                            }
                        });
        groups.stream()
                .filter(name -> !state.groups().containsKey(name))
                .forEach(name -> doubtful.add(new ConfigResource.Group(name)));
        var _ =
                ChangeSender.concurrently(
                        doubtful, each -> client.admin().describeConfigs(each).getConfigsCount());
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.EntriesByKey;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.service.admin.ConfigAdminService;
import dev.weir.broker.service.admin.ConfigAdminService.Scope;
import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.common.StableConstants;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.config.ConfigResolver.Source;

import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/// Handles `AlterConfigs` and `IncrementalAlterConfigs` (KIP-339). Each resource changes
/// atomically. Translates Kafka's resources, key names and operations into calls to
/// [ConfigAdminService].
///
/// @param node the cluster as presented to Kafka clients
record AlterConfigsHandler(ConfigAdminService configs, KafkaClusterView node) {

    /// An `IncrementalAlterConfigs` operation. The ordinal is the id on the wire.
    @StableConstants(ordinals = true)
    private enum Operation {
        SET,
        DELETE,
        APPEND,
        SUBTRACT;

        static Operation of(byte id) {
            if (id < 0 || id >= values().length) {
                throw new ApiException(ApiError.badField("operation", "must be 0 to 3, not " + id));
            }
            return values()[id];
        }
    }

    /// An operation on one key, which is identified by its Kafka name.
    private record Change(String name, Operation operation, @Nullable String value) {}

    /// Handles `IncrementalAlterConfigs`, which leaves the keys that it omits unchanged.
    void handle(IncrementalAlterConfigsRequestData request, KafkaCall call) {
        var entries =
                new EntriesByKey<>(
                        request.resources(),
                        Comparator.comparing(AlterConfigsResource::resourceName)
                                .thenComparingInt(AlterConfigsResource::resourceType));
        new AdminBatch<AlterConfigsResource, AlterConfigsResourceResponse>(
                        resource ->
                                alter(
                                                resource,
                                                entries.isRepeated(resource),
                                                request,
                                                call.caller())
                                        .thenApply(_ -> result(resource)),
                        (resource, error) ->
                                result(resource)
                                        .setErrorCode(error.code())
                                        .setErrorMessage(error.message()))
                .executeAndRespond(
                        call,
                        request.resources(),
                        new IncrementalAlterConfigsResponseData()::setResponses);
    }

    /// Handles `AlterConfigs`, which reverts the keys that it omits to their defaults.
    void handle(AlterConfigsRequestData request, KafkaCall call) {
        new AdminBatch<
                        AlterConfigsRequestData.AlterConfigsResource,
                        AlterConfigsResponseData.AlterConfigsResourceResponse>(
                        resource ->
                                replace(resource, request.validateOnly(), call.caller())
                                        .thenApply(_ -> result(resource)),
                        (resource, error) ->
                                result(resource)
                                        .setErrorCode(error.code())
                                        .setErrorMessage(error.message()))
                .executeAndRespond(
                        call, request.resources(), new AlterConfigsResponseData()::setResponses);
    }

    private static AlterConfigsResponseData.AlterConfigsResourceResponse result(
            AlterConfigsRequestData.AlterConfigsResource resource) {
        return new AlterConfigsResponseData.AlterConfigsResourceResponse()
                .setErrorMessage(null)
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
    }

    private static AlterConfigsResourceResponse result(AlterConfigsResource resource) {
        return new AlterConfigsResourceResponse()
                .setErrorMessage(null)
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
    }

    private CompletionStage<?> alter(
            AlterConfigsResource resource,
            boolean isRepeated,
            IncrementalAlterConfigsRequestData request,
            RequestContext caller) {
        var target = new KafkaConfigResource(resource.resourceType(), resource.resourceName());
        if (isRepeated) {
            throw new ApiException(
                    ApiError.badField("resources", "must not contain a resource more than once"));
        }
        var changes = new ArrayList<Change>();
        for (var config : resource.configs()) {
            changes.add(
                    new Change(
                            config.name(), Operation.of(config.configOperation()), config.value()));
        }
        var scope = scope(target);
        requireDistinctKeys(changes);
        var current = currentValues(scope, changes, caller);
        var values = new TreeMap<String, Optional<String>>();
        for (var change : changes) {
            if (change.operation() == Operation.DELETE && cannotBeSet(target, change.name())) {
                // As in Kafka, deleting a value that does not exist succeeds.
                continue;
            }
            var key = key(target, change.name());
            values.put(key, value(key, change, current));
        }
        return submit(target, scope, values, request.validateOnly(), caller);
    }

    private CompletionStage<?> replace(
            AlterConfigsRequestData.AlterConfigsResource resource,
            boolean validateOnly,
            RequestContext caller) {
        var target = new KafkaConfigResource(resource.resourceType(), resource.resourceName());
        var changes =
                resource.configs().stream()
                        .map(config -> new Change(config.name(), Operation.SET, config.value()))
                        .toList();
        var scope = scope(target);
        requireDistinctKeys(changes);
        var ownSource =
                switch (scope) {
                    case Scope.Topic _ -> Source.TOPIC;
                    case Scope.Group _ -> Source.GROUP;
                    case Scope.Broker _ -> Source.BROKER;
                    case Scope.Cluster _ -> Source.CLUSTER;
                };
        var values = new TreeMap<String, Optional<String>>();
        configs.valuesToAlter(scope, caller).stream()
                .filter(value -> value.source() == ownSource)
                .forEach(value -> values.put(value.name(), Optional.empty()));
        for (var change : changes) {
            var key = key(target, change.name());
            values.put(key, Optional.of(required(key, change)));
        }
        return submit(target, scope, values, validateOnly, caller);
    }

    /// Submits the new values. As in Kafka, an invalid value for a broker is reported as
    /// `INVALID_REQUEST` instead of `INVALID_CONFIG`.
    private CompletionStage<?> submit(
            KafkaConfigResource target,
            Scope scope,
            SortedMap<String, Optional<String>> values,
            boolean validateOnly,
            RequestContext caller) {
        if (target.type() != KafkaConfigResource.BROKER) {
            return configs.alter(scope, values, validateOnly, caller);
        }
        if (Optional.of("0").equals(values.get(ConfigKeys.RETENTION_MS.name()))) {
            throw new ApiException(
                    ApiError.badField("log.retention.ms", "must be -1 or at least 1"));
        }
        return configs.alter(scope, values, validateOnly, caller)
                .exceptionally(
                        failure -> {
                            var error = Failures.toError("the admin request", failure);
                            throw new ApiException(
                                    error.reason() == ErrorReason.INVALID_CONFIG
                                            ? ApiError.of(
                                                    ErrorReason.INVALID_REQUEST, error.message())
                                            : error);
                        });
    }

    private Scope scope(KafkaConfigResource target) {
        if (target.type() == KafkaConfigResource.TOPIC && target.name().isEmpty()) {
            throw new ApiException(ApiError.badField("resource name", "must name a topic"));
        }
        return target.scope(node);
    }

    private static void requireDistinctKeys(List<Change> changes) {
        var names = new HashSet<String>();
        for (var change : changes) {
            if (!names.add(change.name())) {
                throw new ApiException(
                        ApiError.badField("configs", "must not contain a key more than once"));
            }
        }
    }

    /// Returns whether the key is unknown or read-only, so that the resource has no value to
    /// delete.
    private static boolean cannotBeSet(KafkaConfigResource target, String name) {
        return switch (target.type()) {
            case KafkaConfigResource.TOPIC -> ConfigKeys.key(name).isEmpty();
            case KafkaConfigResource.BROKER ->
                    isReadOnly(name) || ConfigKeys.key(key(target, name)).isEmpty();
            case KafkaConfigResource.GROUP -> GroupConfigKeys.key(name).isEmpty();
            default -> false;
        };
    }

    private static boolean isReadOnly(String brokerKey) {
        return DerivedBrokerConfigs.contains(brokerKey)
                || KafkaBrokerConfigs.find(brokerKey)
                        .filter(mapping -> !mapping.isDynamic())
                        .isPresent();
    }

    /// Returns the current values if an `APPEND` or `SUBTRACT` needs them, otherwise an empty list.
    private List<EffectiveConfigValue> currentValues(
            Scope scope, List<Change> changes, RequestContext caller) {
        boolean isNeeded =
                changes.stream()
                        .map(Change::operation)
                        .anyMatch(o -> o == Operation.APPEND || o == Operation.SUBTRACT);
        return isNeeded ? configs.valuesToAlter(scope, caller) : List.of();
    }

    /// Returns the Weir key for a Kafka key name. Rejects read-only broker settings.
    private static String key(KafkaConfigResource target, String name) {
        if (target.type() != KafkaConfigResource.BROKER) {
            return name;
        }
        if (isReadOnly(name)) {
            throw new ApiException(
                    ApiError.badField(name, "cannot be changed while the node is running"));
        }
        return KafkaBrokerConfigs.find(name).map(KafkaBrokerConfigs.Mapping::key).orElse(name);
    }

    private static Optional<String> value(
            String key, Change change, List<EffectiveConfigValue> current) {
        return switch (change.operation()) {
            case DELETE -> Optional.empty();
            case SET -> Optional.of(required(key, change));
            case APPEND, SUBTRACT -> {
                if (!KafkaConfigType.isList(key)) {
                    throw new ApiException(
                            ApiError.of(
                                    ErrorReason.INVALID_CONFIG,
                                    change.name()
                                            + " is not a list, so APPEND and SUBTRACT do not apply;"
                                            + " use SET"));
                }
                var elements = new LinkedHashSet<String>();
                current.stream()
                        .filter(value -> value.name().equals(key))
                        .flatMap(value -> KafkaConfigType.elements(value.value()).stream())
                        .forEach(elements::add);
                var operands = KafkaConfigType.elements(required(key, change));
                if (change.operation() == Operation.APPEND) {
                    requireElement(change, elements);
                    elements.addAll(operands);
                } else {
                    operands.forEach(elements::remove);
                }
                yield Optional.of(String.join(",", elements));
            }
        };
    }

    /// Kafka would append an empty element, which a topic's cleanup policy must not have.
    private static void requireElement(Change change, Set<String> current) {
        if (change.name().equals(ConfigKeys.CLEANUP_POLICY.name())
                && "".equals(change.value())
                && !current.isEmpty()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_CONFIG,
                            "cannot append an empty value to cleanup.policy; append compact or"
                                    + " delete"));
        }
    }

    private static String required(String key, Change change) {
        var value = change.value();
        if (value == null) {
            throw new ApiException(
                    ApiError.of(ErrorReason.INVALID_REQUEST, change.name() + " has no value"));
        }
        return KafkaConfigType.canonical(key, value);
    }
}

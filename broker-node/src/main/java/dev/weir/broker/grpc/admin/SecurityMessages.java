// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclBindingFilter;
import dev.weir.api.v1.DeniedAction;
import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.ListDeniedActionsResponse;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.ScramCredentialInfo;
import dev.weir.api.v1.UserDescription;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.admin.access.QuotaService;
import dev.weir.broker.service.admin.access.UserAction;
import dev.weir.broker.service.admin.access.UserService;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclFilter;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Converts users, ACLs and quotas to and from the messages of `weir.v1.SecurityService`. Decoding
/// throws an [ApiException] with `INVALID_REQUEST` for a protobuf value that has no equivalent in
/// the server's types.
final class SecurityMessages {
    private static final String RESOURCE_TYPE = "ACL_RESOURCE_TYPE_";
    private static final String PATTERN_TYPE = "ACL_PATTERN_TYPE_";
    private static final String OPERATION = "ACL_OPERATION_";
    private static final String PERMISSION = "ACL_PERMISSION_";

    private SecurityMessages() {}

    static UserDescription user(UserService.UserInfo user) {
        var message = UserDescription.newBuilder().setName(user.name());
        user.iterations()
                .forEach(
                        (algorithm, iterations) ->
                                message.addCredentials(
                                        ScramCredentialInfo.newBuilder()
                                                .setMechanism(algorithm.mechanismName())
                                                .setIterations(iterations)));
        return message.build();
    }

    static ListDeniedActionsResponse deniedActions(Map<UserAction, String> denied) {
        var response = ListDeniedActionsResponse.newBuilder();
        for (var entry : denied.entrySet()) {
            var action = dev.weir.api.v1.UserAction.valueOf("USER_ACTION_" + entry.getKey());
            response.addDenied(
                    DeniedAction.newBuilder().setAction(action).setMessage(entry.getValue()));
        }
        return response.build();
    }

    static AclBinding binding(Acl acl) {
        return AclBinding.newBuilder()
                .setResourceType(
                        dev.weir.api.v1.AclResourceType.valueOf(RESOURCE_TYPE + acl.resourceType()))
                .setPatternType(
                        dev.weir.api.v1.AclPatternType.valueOf(PATTERN_TYPE + acl.patternType()))
                .setResourceName(acl.resourceName())
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(dev.weir.api.v1.AclOperation.valueOf(OPERATION + acl.operation()))
                .setPermission(dev.weir.api.v1.AclPermission.valueOf(PERMISSION + acl.permission()))
                .build();
    }

    static Acl acl(AclBinding message) {
        var type =
                required(
                        constant(message.getResourceType(), RESOURCE_TYPE, AclResourceType.class),
                        "resource_type");
        var pattern =
                switch (constant(message.getPatternType(), PATTERN_TYPE, AclFilter.Pattern.class)
                        .orElse(AclFilter.Pattern.ANY)) {
                    case ANY, LITERAL -> AclPatternType.LITERAL;
                    case PREFIXED -> AclPatternType.PREFIXED;
                    case MATCH ->
                            throw new ApiException(
                                    ApiError.badField(
                                            "pattern_type",
                                            "must be LITERAL or PREFIXED in an ACL; MATCH is only"
                                                    + " for filters"));
                };
        return new Acl(
                type,
                pattern,
                text(message.getResourceName())
                        .orElse(type == AclResourceType.CLUSTER ? Acl.CLUSTER_NAME : ""),
                message.getPrincipal(),
                text(message.getHost()).orElse(Acl.WILDCARD),
                required(
                        constant(message.getOperation(), OPERATION, AclOperation.class),
                        "operation"),
                required(
                        constant(message.getPermission(), PERMISSION, AclPermission.class),
                        "permission"));
    }

    static AclFilter filter(AclBindingFilter message) {
        return new AclFilter(
                constant(message.getResourceType(), RESOURCE_TYPE, AclResourceType.class),
                constant(message.getPatternType(), PATTERN_TYPE, AclFilter.Pattern.class)
                        .orElse(AclFilter.Pattern.ANY),
                text(message.getResourceName()),
                text(message.getPrincipal()),
                text(message.getHost()),
                constant(message.getOperation(), OPERATION, AclOperation.class),
                constant(message.getPermission(), PERMISSION, AclPermission.class));
    }

    static EntityQuotas quotas(QuotaService.EntityLimits quotas) {
        var entity = dev.weir.api.v1.QuotaEntity.newBuilder();
        switch (quotas.entity().user()) {
            case QuotaEntity.Absent _ -> {}
            case QuotaEntity.Default _ -> entity.setDefaultUser(true);
            case QuotaEntity.Named(var name) -> entity.setUserName(name);
        }
        switch (quotas.entity().clientId()) {
            case QuotaEntity.Absent _ -> {}
            case QuotaEntity.Default _ -> entity.setDefaultClientId(true);
            case QuotaEntity.Named(var name) -> entity.setClientId(name);
        }
        switch (quotas.entity().ip()) {
            case QuotaEntity.Absent _ -> {}
            case QuotaEntity.Default _ -> entity.setDefaultIp(true);
            case QuotaEntity.Named(var name) -> entity.setIp(name);
        }
        var message = EntityQuotas.newBuilder().setEntity(entity);
        quotas.limits().forEach((key, limit) -> message.putLimits(key.configName(), limit));
        return message.build();
    }

    static QuotaEntity entity(dev.weir.api.v1.QuotaEntity message) {
        var user =
                switch (message.getUserCase()) {
                    case USER_NOT_SET -> QuotaEntity.ABSENT;
                    case DEFAULT_USER -> defaultPart(message.getDefaultUser(), "default_user");
                    case USER_NAME -> new QuotaEntity.Named(message.getUserName());
                };
        var clientId =
                switch (message.getClientCase()) {
                    case CLIENT_NOT_SET -> QuotaEntity.ABSENT;
                    case DEFAULT_CLIENT_ID ->
                            defaultPart(message.getDefaultClientId(), "default_client_id");
                    case CLIENT_ID -> new QuotaEntity.Named(message.getClientId());
                };
        var ip =
                switch (message.getAddressCase()) {
                    case ADDRESS_NOT_SET -> QuotaEntity.ABSENT;
                    case DEFAULT_IP -> defaultPart(message.getDefaultIp(), "default_ip");
                    case IP -> new QuotaEntity.Named(message.getIp());
                };
        return new QuotaEntity(user, clientId, ip);
    }

    static QuotaChange change(QuotaAlteration message) {
        var values = new TreeMap<QuotaKey, Optional<Double>>();
        message.getSetMap().forEach((key, limit) -> values.put(quotaKey(key), Optional.of(limit)));
        for (var key : message.getRemoveList()) {
            values.put(quotaKey(key), Optional.empty());
            if (message.containsSet(key)) {
                throw new ApiException(
                        ApiError.badField(
                                "remove", "must not contain " + key + ", which is also set"));
            }
        }
        var expected = new TreeMap<QuotaKey, Optional<Double>>();
        for (var each : message.getExpectedList()) {
            expected.put(
                    quotaKey(each.getName()),
                    each.hasValue() ? Optional.of(each.getValue()) : Optional.empty());
        }
        return new QuotaChange(entity(message.getEntity()), values, expected);
    }

    private static QuotaKey quotaKey(String name) {
        return QuotaKey.ofConfigName(name)
                .orElseThrow(
                        () ->
                                new ApiException(
                                        ApiError.of(
                                                ErrorReason.INVALID_REQUEST,
                                                "unknown quota "
                                                        + MessageSanitizer.quote(name)
                                                        + "; the keys are "
                                                        + Arrays.stream(QuotaKey.values())
                                                                .map(QuotaKey::configName)
                                                                .collect(
                                                                        Collectors.joining(
                                                                                ", ")))));
    }

    private static QuotaEntity.Part defaultPart(boolean value, String field) {
        if (!value) {
            throw new ApiException(ApiError.badField(field, "must be true or absent"));
        }
        return QuotaEntity.DEFAULT;
    }

    /// Returns the constant with the same name, or empty for `UNSPECIFIED`. A value from a newer
    /// client is rejected, because a filter that ignored it would match too much.
    private static <E extends Enum<E>> Optional<E> constant(
            Enum<?> value, String prefix, Class<E> type) {
        if (!value.name().startsWith(prefix)) {
            var field =
                    prefix.substring("ACL_".length(), prefix.length() - 1).toLowerCase(Locale.ROOT);
            throw new ApiException(
                    ApiError.badField(field, "has a value that this node does not know"));
        }
        var name = value.name().substring(prefix.length());
        return name.equals("UNSPECIFIED")
                ? Optional.empty()
                : Optional.of(Enum.valueOf(type, name));
    }

    private static <T> T required(Optional<T> value, String field) {
        return value.orElseThrow(
                () -> new ApiException(ApiError.badField(field, "must be set in an ACL")));
    }

    private static Optional<String> text(String value) {
        return value.isEmpty() ? Optional.empty() : Optional.of(value);
    }
}

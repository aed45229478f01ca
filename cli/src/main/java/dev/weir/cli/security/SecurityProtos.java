// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.api.v1.AclBinding;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaEntity;

import java.util.function.Consumer;

/// Converts ACLs and quota entities between the API's messages and the values that can be sorted,
/// validated and evaluated. Stateless.
public final class SecurityProtos {
    private static final String RESOURCE_TYPE = "ACL_RESOURCE_TYPE_";
    private static final String PATTERN_TYPE = "ACL_PATTERN_TYPE_";
    private static final String OPERATION = "ACL_OPERATION_";
    private static final String PERMISSION = "ACL_PERMISSION_";

    private SecurityProtos() {}

    /// Converts an ACL that a node has listed.
    ///
    /// @throws CommandFailedException if it has a value of a later version of Weir
    public static Acl acl(AclBinding message) {
        return new Acl(
                constant(AclResourceType.class, RESOURCE_TYPE, message.getResourceType()),
                constant(AclPatternType.class, PATTERN_TYPE, message.getPatternType()),
                message.getResourceName(),
                message.getPrincipal(),
                message.getHost(),
                constant(AclOperation.class, OPERATION, message.getOperation()),
                constant(AclPermission.class, PERMISSION, message.getPermission()));
    }

    private static <E extends Enum<E>> E constant(Class<E> type, String prefix, Enum<?> value) {
        if (!value.name().startsWith(prefix)) {
            throw new CommandFailedException(
                    "the cluster has an ACL that this version of weir does not know: use the"
                            + " version that the nodes run");
        }
        return Enum.valueOf(type, value.name().substring(prefix.length()));
    }

    public static AclBinding binding(Acl acl) {
        return AclBinding.newBuilder()
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setResourceName(acl.resourceName())
                .setResourceType(
                        dev.weir.api.v1.AclResourceType.valueOf(RESOURCE_TYPE + acl.resourceType()))
                .setPatternType(
                        dev.weir.api.v1.AclPatternType.valueOf(PATTERN_TYPE + acl.patternType()))
                .setOperation(dev.weir.api.v1.AclOperation.valueOf(OPERATION + acl.operation()))
                .setPermission(dev.weir.api.v1.AclPermission.valueOf(PERMISSION + acl.permission()))
                .build();
    }

    public static QuotaEntity entity(dev.weir.api.v1.QuotaEntity message) {
        return new QuotaEntity(
                part(message.hasUserName(), message.getUserName(), message.hasDefaultUser()),
                part(message.hasClientId(), message.getClientId(), message.hasDefaultClientId()),
                part(message.hasIp(), message.getIp(), message.hasDefaultIp()));
    }

    private static QuotaEntity.Part part(boolean hasName, String name, boolean isDefault) {
        if (hasName) {
            return new QuotaEntity.Named(name);
        }
        return isDefault ? QuotaEntity.DEFAULT : QuotaEntity.ABSENT;
    }

    public static dev.weir.api.v1.QuotaEntity message(QuotaEntity entity) {
        var message = dev.weir.api.v1.QuotaEntity.newBuilder();
        set(entity.user(), message::setUserName, message::setDefaultUser);
        set(entity.clientId(), message::setClientId, message::setDefaultClientId);
        set(entity.ip(), message::setIp, message::setDefaultIp);
        return message.build();
    }

    private static void set(
            QuotaEntity.Part part, Consumer<String> setName, Consumer<Boolean> setDefault) {
        switch (part) {
            case QuotaEntity.Named(var name) -> setName.accept(name);
            case QuotaEntity.Default _ -> setDefault.accept(true);
            case QuotaEntity.Absent _ -> {}
        }
    }
}

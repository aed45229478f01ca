// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import com.google.protobuf.ByteString;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;
import dev.weir.metadata.v1.AclEntry;
import dev.weir.metadata.v1.QuotaTarget;
import dev.weir.metadata.v1.Verifier;

/// Converts ACLs, SCRAM credentials and quotas to and from the protobuf messages used in metadata
/// records and controller commands. Decoding throws `IllegalArgumentException` if a message names
/// an unknown enum constant.
public final class SecurityProtoConverter {
    private SecurityProtoConverter() {}

    public static Verifier proto(ScramAlgorithm algorithm, ScramVerifier verifier) {
        return Verifier.newBuilder()
                .setAlgorithm(algorithm.name())
                .setSalt(ByteString.copyFrom(verifier.salt()))
                .setIterations(verifier.iterations())
                .setStoredKey(ByteString.copyFrom(verifier.storedKey()))
                .setServerKey(ByteString.copyFrom(verifier.serverKey()))
                .build();
    }

    public static AclEntry proto(Acl acl) {
        return AclEntry.newBuilder()
                .setResourceType(acl.resourceType().name())
                .setPatternType(acl.patternType().name())
                .setResourceName(acl.resourceName())
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(acl.operation().name())
                .setPermission(acl.permission().name())
                .build();
    }

    public static QuotaTarget proto(QuotaEntity entity) {
        var message = QuotaTarget.newBuilder();
        switch (entity.user()) {
            case QuotaEntity.Absent _ -> {}
            case QuotaEntity.Default _ -> message.setDefaultUser(true);
            case QuotaEntity.Named(var name) -> message.setUserName(name);
        }
        switch (entity.clientId()) {
            case QuotaEntity.Absent _ -> {}
            case QuotaEntity.Default _ -> message.setDefaultClientId(true);
            case QuotaEntity.Named(var name) -> message.setClientId(name);
        }
        switch (entity.ip()) {
            case QuotaEntity.Absent _ -> {}
            case QuotaEntity.Default _ -> message.setDefaultIp(true);
            case QuotaEntity.Named(var name) -> message.setIp(name);
        }
        return message.build();
    }

    public static ScramVerifier verifier(Verifier message) {
        return new ScramVerifier(
                message.getSalt().toByteArray(),
                message.getIterations(),
                message.getStoredKey().toByteArray(),
                message.getServerKey().toByteArray());
    }

    public static Acl acl(AclEntry message) {
        return new Acl(
                AclResourceType.valueOf(message.getResourceType()),
                AclPatternType.valueOf(message.getPatternType()),
                message.getResourceName(),
                message.getPrincipal(),
                message.getHost(),
                AclOperation.valueOf(message.getOperation()),
                AclPermission.valueOf(message.getPermission()));
    }

    public static QuotaEntity entity(QuotaTarget message) {
        var user =
                switch (message.getUserCase()) {
                    case USER_NOT_SET -> QuotaEntity.ABSENT;
                    case DEFAULT_USER -> QuotaEntity.DEFAULT;
                    case USER_NAME -> new QuotaEntity.Named(message.getUserName());
                };
        var clientId =
                switch (message.getClientCase()) {
                    case CLIENT_NOT_SET -> QuotaEntity.ABSENT;
                    case DEFAULT_CLIENT_ID -> QuotaEntity.DEFAULT;
                    case CLIENT_ID -> new QuotaEntity.Named(message.getClientId());
                };
        var ip =
                switch (message.getAddressCase()) {
                    case ADDRESS_NOT_SET -> QuotaEntity.ABSENT;
                    case DEFAULT_IP -> QuotaEntity.DEFAULT;
                    case IP -> new QuotaEntity.Named(message.getIp());
                };
        return new QuotaEntity(user, clientId, ip);
    }
}

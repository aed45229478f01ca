// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclFilter;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;

import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData.AclDescription;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

import java.util.Optional;
import java.util.stream.Stream;

/// Converts ACLs and their filters from and to Kafka's messages. Weir's enum constants have the
/// same names as Kafka's. A conversion from Kafka throws `INVALID_REQUEST` for a code that is not
/// allowed.
final class KafkaAcls {
    /// The code of `ANY` among resource types, operations and permission types.
    private static final byte ANY = 1;

    private KafkaAcls() {}

    static Acl acl(AclCreation creation) {
        return new Acl(
                resourceType(creation.resourceType()),
                constant(
                        AclPatternType.class,
                        PatternType.fromCode(creation.resourcePatternType()),
                        "pattern type"),
                creation.resourceName(),
                creation.principal(),
                creation.host(),
                operation(creation.operation()),
                permission(creation.permissionType()));
    }

    static AclFilter filter(DescribeAclsRequestData request) {
        return filter(
                new DeleteAclsFilter()
                        .setResourceTypeFilter(request.resourceTypeFilter())
                        .setPatternTypeFilter(request.patternTypeFilter())
                        .setResourceNameFilter(request.resourceNameFilter())
                        .setPrincipalFilter(request.principalFilter())
                        .setHostFilter(request.hostFilter())
                        .setOperation(request.operation())
                        .setPermissionType(request.permissionType()));
    }

    static AclFilter filter(DeleteAclsFilter filter) {
        return new AclFilter(
                unlessAny(filter.resourceTypeFilter()).map(KafkaAcls::resourceType),
                constant(
                        AclFilter.Pattern.class,
                        PatternType.fromCode(filter.patternTypeFilter()),
                        "pattern type"),
                Optional.ofNullable(filter.resourceNameFilter()),
                Optional.ofNullable(filter.principalFilter()),
                Optional.ofNullable(filter.hostFilter()),
                unlessAny(filter.operation()).map(KafkaAcls::operation),
                unlessAny(filter.permissionType()).map(KafkaAcls::permission));
    }

    /// Returns the ACL's resource pattern, without any ACL.
    static DescribeAclsResource resource(Acl acl) {
        return new DescribeAclsResource()
                .setResourceType(ResourceType.valueOf(acl.resourceType().name()).code())
                .setPatternType(PatternType.valueOf(acl.patternType().name()).code())
                .setResourceName(acl.resourceName());
    }

    static AclDescription description(Acl acl) {
        return new AclDescription()
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(
                        org.apache.kafka.common.acl.AclOperation.valueOf(acl.operation().name())
                                .code())
                .setPermissionType(AclPermissionType.valueOf(acl.permission().name()).code());
    }

    static DeleteAclsMatchingAcl deleted(Acl acl) {
        var resource = resource(acl);
        var description = description(acl);
        return new DeleteAclsMatchingAcl()
                .setErrorMessage(null)
                .setResourceType(resource.resourceType())
                .setPatternType(resource.patternType())
                .setResourceName(acl.resourceName())
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(description.operation())
                .setPermissionType(description.permissionType());
    }

    private static Optional<Byte> unlessAny(byte code) {
        return code == ANY ? Optional.empty() : Optional.of(code);
    }

    private static AclResourceType resourceType(byte code) {
        return constant(AclResourceType.class, ResourceType.fromCode(code), "resource type");
    }

    private static AclOperation operation(byte code) {
        return constant(
                AclOperation.class,
                org.apache.kafka.common.acl.AclOperation.fromCode(code),
                "operation");
    }

    private static AclPermission permission(byte code) {
        return constant(AclPermission.class, AclPermissionType.fromCode(code), "permission type");
    }

    private static boolean isExtension(Enum<?> constant) {
        return constant instanceof AclOperation operation && operation.isExtension();
    }

    private static <E extends Enum<E>> E constant(Class<E> type, Enum<?> kafka, String field) {
        var values = Stream.of(type.getEnumConstants()).filter(each -> !isExtension(each)).toList();
        return values.stream()
                .filter(each -> each.name().equals(kafka.name()))
                .findFirst()
                .orElseThrow(
                        () ->
                                KafkaAdminError.invalid(
                                        "the %s must be one of %s, not %s"
                                                .formatted(field, values, kafka)));
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;

import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Creates ACLs from text, for tests.
public final class TestAcls {
    private TestAcls() {}

    /// Parses `USER ALLOW|DENY OPERATION TYPE NAME [HOST]`. A name that ends in `*` and is longer
    /// than that is a prefix. The cluster has no name.
    public static Acl acl(String text) {
        var words = text.split(" ", -1);
        var name = words.length > 4 ? words[4] : Acl.CLUSTER_NAME;
        boolean isPrefix = name.length() > 1 && name.endsWith("*");
        return new Acl(
                AclResourceType.valueOf(words[3]),
                isPrefix ? AclPatternType.PREFIXED : AclPatternType.LITERAL,
                isPrefix ? name.substring(0, name.length() - 1) : name,
                Acl.USER_PREFIX + words[0],
                words.length > 5 ? words[5] : Acl.WILDCARD,
                AclOperation.valueOf(words[2]),
                AclPermission.valueOf(words[1]));
    }

    /// Like [#acl], for Kafka's admin client.
    public static AclBinding binding(String text) {
        var acl = acl(text);
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.valueOf(acl.resourceType().name()),
                        acl.resourceName(),
                        PatternType.valueOf(acl.patternType().name())),
                new AccessControlEntry(
                        acl.principal(),
                        acl.host(),
                        org.apache.kafka.common.acl.AclOperation.valueOf(acl.operation().name()),
                        AclPermissionType.valueOf(acl.permission().name())));
    }

    public static TreeSet<Acl> acls(String... texts) {
        return Stream.of(texts).map(TestAcls::acl).collect(Collectors.toCollection(TreeSet::new));
    }
}

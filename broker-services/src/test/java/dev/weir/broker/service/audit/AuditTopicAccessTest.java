// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclEvaluator;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;

import org.junit.jupiter.api.Test;

import java.util.TreeSet;

class AuditTopicAccessTest {
    private final TreeSet<Acl> acls = new TreeSet<>();

    @Test
    void onlyAnAclThatNamesTheTopicAllowsReadingOrShorteningIt() {
        add(Acl.WILDCARD, AclOperation.ALL, AclPermission.ALLOW);
        assertThat(allows(AclOperation.DESCRIBE)).isTrue();
        assertThat(allows(AclOperation.READ)).isFalse();
        assertThat(allows(AclOperation.ALTER_CONFIGS)).isFalse();

        add(AuditTopic.NAME, AclOperation.READ, AclPermission.ALLOW);
        assertThat(allows(AclOperation.READ)).isTrue();

        add(Acl.WILDCARD, AclOperation.ALL, AclPermission.DENY);
        assertThat(allows(AclOperation.READ)).isFalse();
    }

    private void add(String name, AclOperation operation, AclPermission permission) {
        acls.add(
                new Acl(
                        AclResourceType.TOPIC,
                        AclPatternType.LITERAL,
                        name,
                        "User:alice",
                        Acl.WILDCARD,
                        operation,
                        permission));
    }

    private boolean allows(AclOperation operation) {
        return new AclEvaluator(acls, "alice", "10.0.0.9")
                .allows(operation, AclResourceType.TOPIC, AuditTopic.NAME);
    }
}

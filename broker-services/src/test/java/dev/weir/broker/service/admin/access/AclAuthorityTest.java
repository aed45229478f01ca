// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Tests the limit on the number of ACLs for users with the `GRANT` permission, which lets a user
/// manage ACLs. One such user must not be able to use up the limit and so keep the others from
/// creating ACLs.
class AclAuthorityTest {

    private final NavigableSet<Acl> acls = new TreeSet<>();

    @Test
    void oneAdministratorCannotUseUpTheAclsOfTheOthers() {
        for (var team : List.of("a", "b")) {
            acls.add(prefix(team, team, AclOperation.GRANT));
            acls.add(prefix(team, team, AclOperation.READ));
        }
        for (int i = 0; acls.size() < 40_002; i++) {
            acls.add(prefix("dev", "a" + i, AclOperation.READ));
        }

        assertThatThrownBy(() -> grantRead("a")).hasMessageContaining("their share of 50000");
        assertThatCode(() -> grantRead("b")).doesNotThrowAnyException();
    }

    private void grantRead(String team) {
        var caller =
                RequestContext.ofConnection(
                        new Principal.User(team), "grpc", null, RequestContext.Source.CLIENT);
        var access = new AccessControl((_, _) -> false);
        AclAuthority.require(access, caller, Authorizer.Operation.ALTER, acls)
                .requireCreatable(List.of(prefix("dev", team + "-new", AclOperation.READ)));
    }

    private static Acl prefix(String user, String prefix, AclOperation operation) {
        return new Acl(
                AclResourceType.TOPIC,
                AclPatternType.PREFIXED,
                prefix,
                Acl.USER_PREFIX + user,
                Acl.WILDCARD,
                operation,
                AclPermission.ALLOW);
    }
}

// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclDelegation;
import dev.weir.common.security.AclEvaluator;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclResourceType;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/// Tests that a user who manages ACLs through the `GRANT` permission can give others only the
/// permissions that it has itself.
class AclDelegationTest {
    private static final String HOST = "10.0.0.1";
    private static final List<AclOperation> OPERATIONS =
            List.of(
                    AclOperation.READ,
                    AclOperation.DESCRIBE,
                    AclOperation.ALTER_CONFIGS,
                    AclOperation.DESCRIBE_CONFIGS,
                    AclOperation.GRANT);

    private final Random random = new Random(60);
    private TreeSet<Acl> acls = new TreeSet<>();

    private AclDelegation lead() {
        return new AclDelegation(new AclEvaluator(acls, "lead", HOST));
    }

    private String missing(String acl) {
        return lead().findMissing(TestAcls.acl(acl)).map(Enum::name).orElse("");
    }

    @Test
    void allDoesNotIncludeTheOperationsThatKafkaLacks() {
        acls = TestAcls.acls("lead ALLOW ALL TOPIC *", "* ALLOW ALL CLUSTER");

        assertThat(lead().hasGrant()).isFalse();
        assertThat(missing("bob ALLOW READ TOPIC t")).isEqualTo("GRANT");
        assertThat(
                        new AclEvaluator(acls, "lead", HOST)
                                .allows(
                                        AclOperation.OPERATE,
                                        AclResourceType.CLUSTER,
                                        Acl.CLUSTER_NAME))
                .isFalse();
    }

    @Test
    void changeNeedsGrantAndTheOperationOnTheWholePattern() {
        acls =
                TestAcls.acls(
                        "lead ALLOW GRANT TOPIC team-*",
                        "lead ALLOW READ TOPIC *",
                        "lead ALLOW WRITE TOPIC team-* " + HOST,
                        "lead DENY READ TOPIC team-a-private");

        assertThat(missing("bob ALLOW READ TOPIC team-b*")).isEmpty();
        assertThat(missing("bob ALLOW GRANT TOPIC team-b*")).isEmpty();
        assertThat(missing("bob ALLOW WRITE TOPIC team-b " + HOST)).isEmpty();
        assertThat(missing("bob ALLOW WRITE TOPIC team-b")).isEqualTo("WRITE");
        assertThat(missing("bob ALLOW READ TOPIC team-a*")).isEqualTo("READ");
        assertThat(missing("lead DENY READ TOPIC team-a-private")).isEqualTo("READ");
        assertThat(missing("bob ALLOW ALL TOPIC team-b " + HOST)).isEqualTo("CREATE");
        assertThat(missing("bob ALLOW READ TOPIC team*")).isEqualTo("GRANT");
        assertThat(missing("bob ALLOW READ GROUP team-b")).isEqualTo("GRANT");
        assertThat(missing("lead ALLOW ALTER CLUSTER")).isEqualTo("GRANT");
    }

    @Test
    void noChangeGivesAnybodyAPermissionThatTheHolderLacks() {
        int accepted = 0;
        for (int round = 0; round < 3_000; round++) {
            acls = TestAcls.acls("lead ALLOW GRANT TOPIC " + oneOf("*", "a*", "_*"));
            acls.add(TestAcls.acl("lead ALLOW ALL TOPIC " + oneOf("*", "a*", "_*")));
            for (int i = 0; i < 4; i++) {
                acls.add(randomAcl());
            }
            var changed =
                    random.nextBoolean()
                            ? randomAcl()
                            : new ArrayList<>(acls).get(random.nextInt(acls.size()));
            if (lead().findMissing(changed).isPresent()) {
                continue;
            }
            accepted++;
            var before = permissions("lead");
            var ofBob = permissions("bob");
            if (!acls.remove(changed)) {
                acls.add(changed);
            }

            var gained = permissions("bob");
            gained.removeAll(ofBob);
            gained.addAll(permissions("lead"));
            gained.removeAll(before);
            assertThat(gained).as("after changing %s in %s", changed, acls).isEmpty();
        }
        assertThat(accepted).isGreaterThan(300);
    }

    private Set<String> permissions(String user) {
        var allowed = new HashSet<String>();
        for (var host : List.of(HOST, "10.0.0.2", "10.0.0.3")) {
            var evaluator = new AclEvaluator(acls, user, host);
            for (var topic : List.of("a", "ab", "abc", "ac", "b", "__weir_audit")) {
                for (var operation : OPERATIONS) {
                    if (evaluator.allows(operation, AclResourceType.TOPIC, topic)) {
                        allowed.add(operation + " " + topic + " " + host);
                    }
                }
            }
        }
        return allowed;
    }

    private Acl randomAcl() {
        return TestAcls.acl(
                String.join(
                        " ",
                        oneOf("lead", "bob", "bob", "*"),
                        oneOf("ALLOW", "ALLOW", "DENY"),
                        oneOf("ALL", "READ", "DESCRIBE", "ALTER_CONFIGS", "GRANT"),
                        "TOPIC",
                        oneOf("*", "a", "a*", "ab", "ab*", "_*", "__weir_audit"),
                        oneOf("*", "*", HOST, "10.0.0.2")));
    }

    private String oneOf(String... values) {
        return values[random.nextInt(values.length)];
    }
}

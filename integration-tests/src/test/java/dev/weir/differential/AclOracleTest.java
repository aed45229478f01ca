// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclEvaluator;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePSet;

import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Compares the decisions of [AclEvaluator] with those of Kafka's `StandardAuthorizer`, for random
/// ACLs whose names overlap.
@Tag("long")
class AclOracleTest {
    private static final List<String> USERS = List.of("a", "ab", "b");
    private static final List<String> HOSTS =
            List.of("10.0.0.1", "10.0.0.11", "10.0.0.2", "0:0:0:0:0:0:0:1");
    private static final List<AclResourceType> TYPES =
            List.of(AclResourceType.TOPIC, AclResourceType.GROUP);
    private static final List<AclOperation> OPERATIONS =
            List.of(
                    AclOperation.READ,
                    AclOperation.WRITE,
                    AclOperation.CREATE,
                    AclOperation.DELETE,
                    AclOperation.ALTER,
                    AclOperation.DESCRIBE,
                    AclOperation.DESCRIBE_CONFIGS,
                    AclOperation.ALTER_CONFIGS);

    private final Random random = new Random(39);

    @Test
    void decisionsEqualKafkas() throws IOException {
        int allowed = 0;
        for (int round = 0; round < 300; round++) {
            var acls =
                    TreePSet.from(Stream.generate(this::acl).limit(random.nextInt(150)).toList());
            try (var metrics = new Metrics();
                    var kafka = new StandardAuthorizer()) {
                kafka.configure(Map.of());
                kafka.withPluginMetrics(new PluginMetricsImpl(metrics, Map.of()));
                acls.forEach(acl -> kafka.addAcl(new Uuid(1, random.nextLong()), convert(acl)));
                kafka.completeInitialLoad();
                for (int i = 0; i < 100; i++) {
                    allowed +=
                            compare(new AclEvaluator(acls, oneOf(USERS), oneOf(HOSTS)), kafka)
                                    ? 1
                                    : 0;
                }
            }
        }
        assertThat(allowed).as("allowed of 30,000").isBetween(5_000, 25_000);
    }

    private boolean compare(AclEvaluator weir, StandardAuthorizer kafka) {
        var operation = oneOf(OPERATIONS);
        var type = oneOf(TYPES);
        var name = name();
        var kafkaType = ResourceType.valueOf(type.name());
        var resource = new ResourcePattern(kafkaType, name, PatternType.LITERAL);
        var action = new Action(convert(operation), resource, 1, false, false);
        var context = context(weir);

        boolean isAllowed =
                kafka.authorize(context, List.of(action)).getFirst() == AuthorizationResult.ALLOWED;
        assertThat(weir.allows(operation, type, name))
                .as("%s with %s", action, weir)
                .isEqualTo(isAllowed);
        assertThat(weir.allowsAny(AclOperation.WRITE, type))
                .as("WRITE on any %s with %s", type, weir)
                .isEqualTo(
                        kafka.authorizeByResourceType(
                                        context, convert(AclOperation.WRITE), kafkaType)
                                == AuthorizationResult.ALLOWED);
        return isAllowed;
    }

    private Acl acl() {
        boolean isWildcard = random.nextInt(15) == 0;
        return new Acl(
                oneOf(TYPES),
                isWildcard || random.nextBoolean()
                        ? AclPatternType.LITERAL
                        : AclPatternType.PREFIXED,
                isWildcard ? Acl.WILDCARD : name(),
                Acl.USER_PREFIX + (random.nextInt(4) == 0 ? Acl.WILDCARD : oneOf(USERS)),
                random.nextBoolean() ? Acl.WILDCARD : oneOf(HOSTS),
                random.nextInt(5) == 0 ? AclOperation.ALL : oneOf(OPERATIONS),
                random.nextInt(4) == 0 ? AclPermission.DENY : AclPermission.ALLOW);
    }

    /// Returns a short name. Kafka fails on some names that sort before the wildcard.
    private String name() {
        return Stream.generate(() -> oneOf(List.of("-", "a", "b")))
                .limit(1 + random.nextInt(3))
                .collect(Collectors.joining());
    }

    private <T> T oneOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private static RequestContext context(AclEvaluator caller) {
        return new RequestContext(
                new RequestHeader(ApiKeys.METADATA, (short) 12, "test", 0),
                "connection",
                InetAddress.ofLiteral(caller.host()),
                new KafkaPrincipal(KafkaPrincipal.USER_TYPE, caller.user()),
                new ListenerName("SSL"),
                SecurityProtocol.SSL,
                ClientInformation.EMPTY,
                false);
    }

    private static StandardAcl convert(Acl acl) {
        return new StandardAcl(
                ResourceType.valueOf(acl.resourceType().name()),
                acl.resourceName(),
                PatternType.valueOf(acl.patternType().name()),
                acl.principal(),
                acl.host(),
                convert(acl.operation()),
                AclPermissionType.valueOf(acl.permission().name()));
    }

    private static org.apache.kafka.common.acl.AclOperation convert(AclOperation operation) {
        return org.apache.kafka.common.acl.AclOperation.valueOf(operation.name());
    }
}

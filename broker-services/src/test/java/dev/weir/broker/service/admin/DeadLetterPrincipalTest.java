// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests that a user cannot have dead letters copied with the permissions of another.
class DeadLetterPrincipalTest {

    private static final String TOPIC = GroupConfigKeys.DEAD_LETTER_TOPIC.name();
    private static final String COPY = GroupConfigKeys.DEAD_LETTER_COPY_RECORD.name();
    private static final String PRINCIPAL = GroupConfigKeys.DEAD_LETTER_PRINCIPAL.name();
    private static final ConfigScope GROUP = new ConfigScope.Group("jobs");
    private static final Principal USER = new Principal.User("ann@example.com");
    private static final Principal ADMIN = new Principal.SuperUser("admin");

    @Test
    void everyChangeByUserStoresThatUser() {
        for (var changes :
                List.of(
                        Map.of(TOPIC, "other"),
                        Map.of(COPY, "true"),
                        Map.of(PRINCIPAL, "super:admin@"))) {
            var stored =
                    alter(USER, changes)
                            .get(PRINCIPAL)
                            .flatMap(DeadLetterPrincipal::parse)
                            .orElseThrow();

            assertThat(stored.principal()).isEqualTo(USER);
            assertThat(stored.host()).isEqualTo("0:0:0:0:0:0:0:1");
        }
    }

    @Test
    void superUserMaySupplyValidPrincipal() {
        assertThat(alter(ADMIN, Map.of(PRINCIPAL, "user:bob@10.0.0.1")).get(PRINCIPAL))
                .contains("user:bob@10.0.0.1");
        assertThatThrownBy(() -> alter(ADMIN, Map.of(PRINCIPAL, "user:bob@example.com")))
                .hasMessageContaining("must be user:NAME@IP");
    }

    @Test
    void requiresWriteOnTheTopic() {
        assertThatThrownBy(() -> alter(USER, Map.of(TOPIC, "secret")))
                .hasMessageContaining("WRITE");
    }

    @Test
    void principalIsRemovedWithTheTopicAndKeptByOtherChanges() {
        assertThat(alter(USER, Map.of(TOPIC, "", PRINCIPAL, "super:admin@")).get(PRINCIPAL))
                .isEmpty();
        assertThat(alter(USER, Map.of("share.ordering", "key"))).doesNotContainKey(PRINCIPAL);
    }

    private static Map<String, Optional<String>> alter(
            Principal principal, Map<String, String> values) {
        var changes = new TreeMap<String, Optional<String>>();
        values.forEach((key, value) -> changes.put(key, Optional.of(value)));
        var address = new InetSocketAddress(InetAddress.ofLiteral("::1"), 1);
        return DeadLetterPrincipal.addTo(
                changes,
                GROUP,
                ClusterImage.EMPTY.with(List.of(new ConfigSet(GROUP, TOPIC, "dead"))),
                new AccessControl(
                        (_, action) -> !action.resource().equals(new Resource.Topic("secret"))),
                RequestContext.ofConnection(
                        principal, "test", address, RequestContext.Source.CLIENT));
    }
}

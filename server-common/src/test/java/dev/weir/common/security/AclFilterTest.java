// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests which ACLs a filter selects, with the cases of KIP-290.
class AclFilterTest {
    private static final Acl EXACT = acl(AclPatternType.LITERAL, "orders", "User:alice");
    private static final Acl EQUAL_PREFIX = acl(AclPatternType.PREFIXED, "orders", "User:alice");
    private static final Acl SHORTER_PREFIX = acl(AclPatternType.PREFIXED, "ord", "User:alice");
    private static final Acl LONGER_PREFIX =
            acl(AclPatternType.PREFIXED, "orders-eu", "User:alice");
    private static final Acl WILDCARD = acl(AclPatternType.LITERAL, "*", "User:*");
    private static final List<Acl> ALL =
            List.of(EXACT, EQUAL_PREFIX, SHORTER_PREFIX, LONGER_PREFIX, WILDCARD);

    private static Acl acl(AclPatternType pattern, String name, String principal) {
        return new Acl(
                AclResourceType.TOPIC,
                pattern,
                name,
                principal,
                "*",
                AclOperation.READ,
                AclPermission.ALLOW);
    }

    private static Stream<Acl> select(
            AclFilter.Pattern pattern, Optional<String> name, Optional<String> principal) {
        var filter =
                new AclFilter(
                        Optional.empty(),
                        pattern,
                        name,
                        principal,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        return ALL.stream().filter(filter::matches);
    }

    @Test
    void onlyMatchSelectsWildcardsAndShorterPrefixes() {
        var orders = Optional.of("orders");
        assertThat(select(AclFilter.Pattern.LITERAL, orders, Optional.empty()))
                .containsExactly(EXACT);
        assertThat(select(AclFilter.Pattern.PREFIXED, orders, Optional.empty()))
                .containsExactly(EQUAL_PREFIX);
        assertThat(select(AclFilter.Pattern.ANY, orders, Optional.empty()))
                .containsExactly(EXACT, EQUAL_PREFIX);
        assertThat(select(AclFilter.Pattern.MATCH, orders, Optional.empty()))
                .containsExactly(EXACT, EQUAL_PREFIX, SHORTER_PREFIX, WILDCARD);
        assertThat(select(AclFilter.Pattern.MATCH, Optional.empty(), Optional.empty()))
                .containsExactlyElementsOf(ALL);
    }

    @Test
    void principalIsComparedLiterally() {
        assertThat(select(AclFilter.Pattern.MATCH, Optional.empty(), Optional.of("User:*")))
                .containsExactly(WILDCARD);
        assertThat(select(AclFilter.Pattern.MATCH, Optional.empty(), Optional.of("User:alice")))
                .doesNotContain(WILDCARD);
    }

    @Test
    void filterOfAclSelectsNothingThatDiffersInOneComponent() {
        var others =
                List.of(
                        EQUAL_PREFIX,
                        EXACT.withHost("10.0.0.1"),
                        acl(AclPatternType.LITERAL, "orders", "User:bob"),
                        new Acl(
                                AclResourceType.GROUP,
                                AclPatternType.LITERAL,
                                "orders",
                                "User:alice",
                                "*",
                                AclOperation.READ,
                                AclPermission.ALLOW),
                        new Acl(
                                AclResourceType.TOPIC,
                                AclPatternType.LITERAL,
                                "orders",
                                "User:alice",
                                "*",
                                AclOperation.ALL,
                                AclPermission.ALLOW),
                        new Acl(
                                AclResourceType.TOPIC,
                                AclPatternType.LITERAL,
                                "orders",
                                "User:alice",
                                "*",
                                AclOperation.READ,
                                AclPermission.DENY));

        assertThat(AclFilter.of(EXACT).matches(EXACT)).isTrue();
        assertThat(others)
                .noneMatch(AclFilter.of(EXACT)::matches)
                .noneMatch(other -> other.compareTo(EXACT) == 0);
    }
}

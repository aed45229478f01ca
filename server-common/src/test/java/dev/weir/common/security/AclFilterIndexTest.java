// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/// Tests that [AclFilterIndex] finds the same matches as calling [AclFilter#matches] on every
/// filter.
class AclFilterIndexTest {

    private static final List<String> NAMES = List.of("*", "a", "ab", "abc", "b", "");

    private final Random random = new Random(1);

    @Test
    void selectsWhatEachFilterMatches() {
        for (int run = 0; run < 200; run++) {
            var acls = Stream.generate(this::acl).limit(30).toList();
            var filters = Stream.generate(this::filter).limit(1 + run % 40).toList();
            var index = new AclFilterIndex(filters);

            assertThat(index.select(acls))
                    .isEqualTo(
                            filters.stream()
                                    .map(filter -> acls.stream().filter(filter::matches).toList())
                                    .toList());
            for (var acl : acls) {
                assertThat(index.matches(acl))
                        .isEqualTo(filters.stream().anyMatch(filter -> filter.matches(acl)));
            }
        }
    }

    @Test
    void repeatedFiltersShareTheirMatches() {
        var acls = Stream.generate(this::acl).limit(10_000).toList();

        var selected = new AclFilterIndex(Collections.nCopies(10_000, AclFilter.ANY)).select(acls);

        assertThat(selected.getFirst()).isEqualTo(acls).isSameAs(selected.getLast());
    }

    private Acl acl() {
        return new Acl(
                pick(List.of(AclResourceType.TOPIC, AclResourceType.GROUP)),
                pick(List.of(AclPatternType.values())),
                pick(NAMES),
                pick(List.of("User:a", "User:*")),
                pick(List.of("*", "10.0.0.1")),
                pick(List.of(AclOperation.READ, AclOperation.ALL)),
                pick(List.of(AclPermission.values())));
    }

    private AclFilter filter() {
        var model = acl();
        return new AclFilter(
                maybe(model.resourceType()),
                pick(List.of(AclFilter.Pattern.values())),
                maybe(model.resourceName()),
                maybe(model.principal()),
                maybe(model.host()),
                maybe(model.operation()),
                maybe(model.permission()));
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private <T> Optional<T> maybe(T value) {
        return random.nextBoolean() ? Optional.of(value) : Optional.empty();
    }
}

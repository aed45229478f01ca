// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.core.Visibility;

import org.junit.jupiter.api.Test;

/// Tests that a cached result is shared only with callers who may see the same data as the caller
/// for whom it was computed.
class ResultCacheTest {
    @Test
    void resultIsReusedOnlyIfItsVisibilityChecksHaveTheSameAnswers() {
        var cache = new ResultCache<Integer, Boolean>();
        var onlyA = new Visibility("a"::equals, _ -> true);
        cache.compute(
                1, Visibility.ALL, seen -> seen.topics().test("a") && seen.groups().test("g"));
        cache.compute(2, onlyA, seen -> seen.topics().test("b"));

        assertThat(cache.get(1, onlyA)).contains(true);
        assertThat(cache.get(1, new Visibility(_ -> false, _ -> true))).isEmpty();
        assertThat(cache.get(1, new Visibility(_ -> true, _ -> false))).isEmpty();
        assertThat(cache.get(2, Visibility.ALL)).isEmpty();
    }
}

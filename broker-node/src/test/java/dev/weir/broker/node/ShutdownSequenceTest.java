// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.node.ShutdownSequence.Component;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/// Tests the order in which [ShutdownSequence] closes components, and how it reports failures.
class ShutdownSequenceTest {

    private final List<Component> closed = new ArrayList<>();
    private final ShutdownSequence order = new ShutdownSequence();

    @Test
    void closesComponentsOnceInShutdownOrder() {
        for (var part :
                List.of(
                        Component.METERS,
                        Component.METADATA_PUBLISHER,
                        Component.MEMBERSHIP,
                        Component.DATA)) {
            order.add(part, () -> closed.add(part));
        }

        order.closeAll();
        order.closeAll();

        assertThat(closed)
                .containsExactly(
                        Component.METADATA_PUBLISHER,
                        Component.DATA,
                        Component.MEMBERSHIP,
                        Component.METERS);
    }

    @Test
    void reportsAllFailuresAndClosesRemainingComponents() {
        var first = new IllegalStateException("the data");
        var second = new IllegalStateException("the metadata");
        order.add(Component.DATA, () -> fail(first));
        order.add(Component.METADATA, () -> fail(second));
        order.add(Component.METERS, () -> closed.add(Component.METERS));

        assertThatThrownBy(order::closeAll).isSameAs(first).hasSuppressedException(second);
        assertThat(closed).containsExactly(Component.METERS);
    }

    private static void fail(RuntimeException failure) {
        throw failure;
    }
}

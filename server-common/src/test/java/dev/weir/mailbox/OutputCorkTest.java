// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

class OutputCorkTest {
    private final List<Integer> sentAfterItems = new ArrayList<>();
    private int itemCount;
    private final Runnable send = () -> sentAfterItems.add(itemCount);

    private void process(int count) {
        OutputCork.forEach(
                Collections.nCopies(count, "item"),
                _ -> {
                    itemCount++;
                    OutputCork.runOrDefer(send);
                });
    }

    @Test
    void outputRunsOnceForEachGroupOfItems() {
        process(OutputCork.MAX_CORKED_ITEMS + 3);

        assertThat(sentAfterItems)
                .containsExactly(OutputCork.MAX_CORKED_ITEMS, OutputCork.MAX_CORKED_ITEMS + 3);
    }

    @Test
    void nestedCallLeavesTheOutputToTheOuterOne() {
        OutputCork.forEach(List.of(2, 3), this::process);

        assertThat(sentAfterItems).containsExactly(5);
    }

    @Test
    void failuresStrandNoOutputAndLeaveTheThreadUncorked() {
        Runnable failure =
                () -> {
                    throw new IllegalStateException();
                };
        List<Runnable> items =
                List.of(() -> OutputCork.runOrDefer(failure), () -> process(1), failure);

        assertThatThrownBy(() -> OutputCork.forEach(items, Runnable::run))
                .isInstanceOf(IllegalStateException.class);
        OutputCork.runOrDefer(send);

        assertThat(sentAfterItems).containsExactly(1, 1);
    }
}

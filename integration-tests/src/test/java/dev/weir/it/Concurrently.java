// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.junit.jupiter.api.Assertions.assertAll;

import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingConsumer;

import java.util.ArrayList;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Runs a step of a test for several subjects at the same time.
final class Concurrently {

    private static final long TIMEOUT_SECONDS = 120;

    private Concurrently() {}

    /// Runs the action for each subject on its own thread, waits for all of them, and reports all
    /// failures. An action that takes more than two minutes has failed.
    static <T> void forEach(Collection<T> subjects, ThrowingConsumer<T> action) {
        var results = new ArrayList<Executable>();
        for (var subject : subjects) {
            var result =
                    new CompletableFuture<Boolean>().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            Thread.ofPlatform()
                    .daemon()
                    .start(
                            () -> {
                                try {
                                    action.accept(subject);
                                    result.complete(true);
                                } catch (Throwable e) {
                                    result.completeExceptionally(e);
                                }
                            });
            results.add(() -> assertAll(String.valueOf(subject), result::join));
        }
        assertAll(results);
    }
}

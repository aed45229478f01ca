// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// Runs calls at the same time, as several operators would.
final class ConcurrentCalls {

    private ConcurrentCalls() {}

    /// Returns the results of `call` for the numbers from 0 to `count - 1`.
    static <T> List<T> run(int count, IntFunction<T> call) {
        var start = new Phaser(count);
        var results =
                IntStream.range(0, count)
                        .mapToObj(
                                number ->
                                        CompletableFuture.supplyAsync(
                                                () -> {
                                                    start.arriveAndAwaitAdvance();
                                                    return call.apply(number);
                                                },
                                                Thread::startVirtualThread))
                        .toList();
        return results.stream().map(CompletableFuture::join).toList();
    }
}

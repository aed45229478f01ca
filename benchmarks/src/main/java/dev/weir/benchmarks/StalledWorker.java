// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// A worker process that acquires records of a share group and never acknowledges them. The
/// `benchmarks/compare` module kills it, and measures when another worker gets the records.
///
/// Arguments: bootstrap servers, topic, group and number of records.
public final class StalledWorker {
    private static final long START_TIMEOUT_SECONDS = 60;

    private StalledWorker() {}

    /// Prints one line when it holds all records, and then runs until it is killed. Exits with code
    /// 1 if the records do not arrive within a minute.
    public static void main(String[] arguments) throws InterruptedException {
        int records = Integer.parseInt(arguments[3]);
        var missing = new CountDownLatch(records);
        var config = WorkerConfig.of(arguments[2], arguments[1]).withConcurrency(records);
        var client = WeirClient.connect(arguments[0]);
        var worker =
                client.worker(
                        config,
                        _ -> {
                            missing.countDown();
                            Thread.sleep(Long.MAX_VALUE);
                        });
        if (!missing.await(START_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            System.err.printf("%d of %d records did not arrive%n", missing.getCount(), records);
            System.exit(1);
        }
        System.out.println("acquired");
        worker.terminated().join();
    }
}
